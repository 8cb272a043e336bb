import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.concurrent.*;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.blocks.ReplicatedStateMachine;
import org.json.JSONObject;

/** Registers on the replicated map of jgroups-raft. Arguments: name, host, HTTP port. */
public class Server {
  static ReplicatedStateMachine<String, String> map;
  static RAFT raft;

  public static void main(String[] args) throws Exception {
    JChannel channel = new JChannel("stack.xml").name(args[0]);
    map = new ReplicatedStateMachine<>(channel);
    map.timeout(4000);
    raft = channel.getProtocolStack().findProtocol(RAFT.class);
    channel.connect("registers");
    serve(args[1], args[2]);
  }

  static JSONObject invoke(String f, JSONObject value) throws Exception {
    String key = value.get("key").toString();
    if (f.equals("read")) return value.put("value", JSONObject.stringToValue(String.valueOf(map.get(key))));
    map.put(key, value.get("value").toString());
    return value;
  }

  static JSONObject status() {
    return new JSONObject().put("term", raft.currentTerm()).put("role", raft.isLeader() ? "leader" : "follower");
  }

  static boolean accepts(String path) {
    return raft.leader() != null;
  }

  static void serve(String host, String port) throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress(host, Integer.parseInt(port)), 128);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", exchange -> {
      String path = exchange.getRequestURI().getPath(), answer = "not ready";
      int code = 200;
      try {
        if (path.equals("/status")) answer = status().toString();
        else if (!accepts(path)) code = 503;
        else if (path.equals("/ready")) answer = "{}";
        else {
          JSONObject operation = new JSONObject(new String(exchange.getRequestBody().readAllBytes()));
          answer = invoke(operation.getString("f"), operation.getJSONObject("value")).toString();
        }
      } catch (Exception error) {
        code = 500;
        answer = error.toString();
      }
      exchange.sendResponseHeaders(code, answer.getBytes().length);
      try (var out = exchange.getResponseBody()) { out.write(answer.getBytes()); }
    });
    server.start();
  }
}
