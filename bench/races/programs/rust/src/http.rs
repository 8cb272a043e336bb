//! The HTTP server of the Rust programs, with a thread for each connection. Their first arguments are HOST and PORT.
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};

/// `handle` gets the path and the body of a request, and returns the status and the body of its answer.
pub fn listen(handle: impl Fn(&str, &[u8]) -> (u16, String) + Sync) {
    let words: Vec<String> = std::env::args().collect();
    let listener = TcpListener::bind(format!("{}:{}", words[1], words[2])).unwrap();
    let handle = &handle;
    std::thread::scope(|scope| {
        for peer in listener.incoming().flatten() {
            scope.spawn(move || serve(&peer, handle));
        }
    });
}

fn serve(mut peer: &TcpStream, handle: impl Fn(&str, &[u8]) -> (u16, String)) -> Option<()> {
    let mut reader = BufReader::new(peer);
    loop {
        let mut lines = reader.by_ref().lines();
        let request = lines.next()?.ok()?;
        let mut body = Vec::new();
        loop {
            let header = lines.next()?.ok()?.to_lowercase();
            if header.is_empty() {
                break;
            }
            if let Some(length) = header.strip_prefix("content-length:") {
                body.resize(length.trim().parse().ok()?, 0);
            }
        }
        reader.read_exact(&mut body).ok()?;
        let (status, text) = handle(request.split(' ').nth(1)?, &body);
        let answer = format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{text}", text.len());
        peer.write_all(answer.as_bytes()).ok()?;
    }
}
