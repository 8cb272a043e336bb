import com.alipay.sofa.jraft.*;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.*;
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.*;
import org.json.JSONObject;

/** Registers on SOFAJRaft, served by the leader. Arguments: host, HTTP port, Raft address, all Raft addresses. */
public class Server {
  static final ConcurrentMap<Object, Object> data = new ConcurrentHashMap<>();
  static Node node;

  public static void main(String[] args) throws Exception {
    NodeOptions options = new NodeOptions();
    options.setLogUri("log");
    options.setRaftMetaUri("meta");
    options.setInitialConf(JRaftUtils.getConfiguration(args[3]));
    options.setFsm(new StateMachineAdapter() {
      public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
          JSONObject write = new JSONObject(new String(entries.getData().array()));
          data.put(write.get("key"), write.get("value"));
          if (entries.done() != null) entries.done().run(Status.OK());
        }
      }
    });
    node = new RaftGroupService("registers", JRaftUtils.getPeerId(args[2]), options).start();
    serve(args[0], args[1]);
  }

  static JSONObject invoke(String f, JSONObject value) throws Exception {
    CompletableFuture<Status> done = new CompletableFuture<>();
    if (f.equals("write")) node.apply(new Task(ByteBuffer.wrap(value.toString().getBytes()), done::complete));
    else node.readIndex(new byte[0], new ReadIndexClosure() {
      public void run(Status status, long index, byte[] context) { done.complete(status); }
    });
    if (!done.get(4, TimeUnit.SECONDS).isOk()) throw new IllegalStateException(done.get().toString());
    return f.equals("write") ? value : value.put("value", JSONObject.wrap(data.get(value.get("key"))));
  }

  static JSONObject status() {
    return new JSONObject().put("role", node.isLeader() ? "leader" : "follower");
  }

  static boolean accepts(String path) {
    return path.equals("/ready") ? node.getLeaderId() != null : node.isLeader();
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
