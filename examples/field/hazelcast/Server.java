import com.hazelcast.config.*;
import com.hazelcast.core.*;
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.concurrent.*;
import java.util.function.Function;
import org.json.JSONObject;

/** Registers on IAtomicReference. Arguments: host, HTTP port, member port, all members. */
public class Server {
  static HazelcastInstance member;
  static int size;
  static Function<String, IAtomicReference<Integer>> referenceOf;

  public static void main(String[] args) throws Exception {
    size = args[3].split(",").length;
    Config config = new Config();
    for (String off : "phone.home.enabled version.check.enabled socket.bind.any".split(" ")) config.setProperty("hazelcast." + off, "false");
    // By default, a failure is noticed and a split is merged only after minutes.
    for (String one : "heartbeat.interval merge.first.run.delay merge.next.run.delay".split(" ")) config.setProperty("hazelcast." + one + ".seconds", "1");
    config.setProperty("hazelcast.max.no.heartbeat.seconds", "5").setProperty("hazelcast.wait.seconds.before.join", "0");
    config.setProperty("hazelcast.operation.call.timeout.millis", "5000");
    NetworkConfig network = config.getNetworkConfig().setPort(Integer.parseInt(args[2])).setPortAutoIncrement(false);
    network.getInterfaces().setEnabled(true).addInterface(args[0]);
    network.getJoin().getMulticastConfig().setEnabled(false);
    network.getJoin().getAwsConfig().setEnabled(false);
    network.getJoin().getTcpIpConfig().setEnabled(true).addMember(args[3]);
    // The repair is the CP Subsystem of 3.12. Reflection lets this file compile without it.
    boolean hasCp = Config.class.getResource("cp/CPSubsystemConfig.class") != null;
    if (hasCp) call(call(config, "getCPSubsystemConfig"), "setCPMemberCount", size);
    // By default, a write whose answer was lost is committed again.
    if (hasCp) call(call(config, "getCPSubsystemConfig"), "setFailOnIndeterminateOperationState", true);
    member = Hazelcast.newHazelcastInstance(config);
    Object owner = hasCp ? call(member, "getCPSubsystem") : member;
    referenceOf = key -> call(owner, "getAtomicReference", key);
    serve(args[0], args[1]);
  }

  @SuppressWarnings("unchecked")
  static <T> T call(Object target, String method, Object... args) {
    try {
      return (T) new java.beans.Expression(target, method, args).getValue();
    } catch (Exception error) {
      throw new IllegalStateException(error);
    }
  }

  static JSONObject invoke(String f, JSONObject value) {
    IAtomicReference<Integer> register = referenceOf.apply(value.get("key").toString());
    if (f.equals("read")) return value.put("value", JSONObject.wrap(register.get()));
    if (f.equals("cas")) return value.put("applied", register.compareAndSet(value.optIntegerObject("from", null), value.optIntegerObject("to", null)));
    register.set(value.optIntegerObject("value", null));
    return value;
  }

  static JSONObject status() {
    return new JSONObject().put("role", member.getCluster().getMembers().iterator().next().localMember() ? "master" : "member");
  }

  static boolean accepts(String path) {
    return !path.equals("/ready") || member.getCluster().getMembers().size() == size && referenceOf.apply("ready").isNull();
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
