import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;

/** Correct registers with a thread for each connection, and a synced log under one lock. Arguments: host and port. */
public class Registers {
  static final Map<String, String> values = new HashMap<>();
  static FileOutputStream log;

  static synchronized String answer(String path) throws IOException {
    var parts = path.split("/");
    if (parts.length == 2) {
      log.write((path + "\n").getBytes());
      log.getFD().sync();
      values.put(parts[0], parts[1]);
    }
    return values.getOrDefault(parts[0], "null");
  }

  static void serve(Socket connection) {
    try (var lines = new BufferedReader(new InputStreamReader(connection.getInputStream()))) {
      var path = "";
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.endsWith(" HTTP/1.1")) path = line.split(" ")[1].substring(1);
        if (!line.isEmpty()) continue;
        var body = answer(path);
        var response = "HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        connection.getOutputStream().write(response.getBytes());
      }
    } catch (IOException error) {
      // The client has given up.
    }
  }

  public static void main(String[] arguments) throws IOException {
    log = new FileOutputStream("log", true);
    for (var line : Files.readAllLines(Path.of("log"))) values.put(line.split("/")[0], line.split("/")[1]);
    var server = new ServerSocket(Integer.parseInt(arguments[1]), 128, InetAddress.getByName(arguments[0]));
    while (true) {
      var connection = server.accept();
      new Thread(() -> serve(connection)).start();
    }
  }
}
