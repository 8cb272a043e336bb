//! Correct registers with a thread for each connection, and a synced log under one lock. Arguments: host and port.
use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Result, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

struct Store {
    log: File,
    values: HashMap<String, String>,
}

fn answer(store: &Mutex<Store>, path: &str) -> String {
    let mut store = store.lock().unwrap();
    if let Some((key, value)) = path.split_once('/') {
        store.log.write_all(format!("{path}\n").as_bytes()).unwrap();
        store.log.sync_all().unwrap();
        store.values.insert(key.into(), value.into());
    }
    store.values.get(path).cloned().unwrap_or("null".into())
}

fn serve(store: &Mutex<Store>, mut connection: &TcpStream) -> Result<()> {
    let mut path = String::new();
    for line in BufReader::new(connection).lines() {
        let line = line?;
        if let Some(request) = line.strip_suffix(" HTTP/1.1") {
            path = request.split_once('/').unwrap().1.into();
        } else if line.is_empty() {
            let body = answer(store, &path);
            let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            connection.write_all(response.as_bytes())?;
        }
    }
    Ok(())
}

fn main() -> Result<()> {
    let log = File::options().create(true).append(true).open("log")?;
    let values = fs::read_to_string("log")?
        .lines()
        .filter_map(|line| line.split_once('/'))
        .map(|(key, value)| (key.into(), value.into()))
        .collect();
    let store = Arc::new(Mutex::new(Store { log, values }));
    let address = std::env::args().skip(1).collect::<Vec<_>>().join(":");
    for connection in TcpListener::bind(address)?.incoming().flatten() {
        let store = store.clone();
        std::thread::spawn(move || serve(&store, &connection));
    }
    Ok(())
}
