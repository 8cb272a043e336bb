import static java.nio.charset.StandardCharsets.UTF_8;

import com.eclipsesource.json.*;
import java.io.*;
import java.util.*;
import java.util.function.BiFunction;

/**
 * The lockstep protocol, version 1: reads events, calls your node, and writes its effects. Copy this file. It needs only
 * minimal-json. Each start gets a new Lockstep and a new node, so keep no state in static fields, and start no threads.
 */
public final class Lockstep {
  public interface Handler {
    void onMessage(String from, JsonObject body);

    void onOperation(String id, String f, JsonValue value);
  }

  /** {@code bug} is null without --bug. */
  public record Start(
      String node, List<String> nodes, int seed, String workload, JsonObject settings, String bug, JsonObject files) {}

  public enum Kind { NEVER_CHANGES, NEVER_FALLS, AGREED }

  private static final String RETRY_SYNC = "retry-sync";

  private final Queue<JsonObject> events = new ArrayDeque<>();
  private final Queue<JsonObject> effects = new ArrayDeque<>();
  private final Map<String, Runnable> timers = new HashMap<>();
  private final BiFunction<Lockstep, Start, Handler> newNode;
  private Handler node;
  private JsonObject latestEvent, latestStatus, pendingSync;
  private int timerCount;

  private Lockstep(BiFunction<Lockstep, Start, Handler> newNode) {
    this.newNode = newNode;
  }

  /** Answers events until the input ends. Prints to System.out go to the node's log. */
  public static void run(BiFunction<Lockstep, Start, Handler> newNode) throws IOException {
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    var output = new FileOutputStream(FileDescriptor.out);
    System.setOut(System.err);
    Lockstep io = null;
    for (String line; (line = input.readLine()) != null; ) {
      var answer = Json.array();
      var event = Json.parse(line).asObject();
      try {
        if (text(event, "event").equals("start")) io = new Lockstep(newNode);
        io.step(event, answer);
      } catch (Throwable error) {
        var stack = new StringWriter();
        error.printStackTrace(new PrintWriter(stack));
        answer.add(effect("panic").add("text", stack.toString()));
      }
      var reply = Json.object().add("step", event.get("step")).add("effects", answer);
      output.write(reply.toString().concat("\n").getBytes(UTF_8));
    }
  }

  public long monotonicNs() { return latestEvent.get("monotonicNs").asLong(); }
  public long wallMs() { return latestEvent.get("wallMs").asLong(); }

  public void send(String to, JsonObject body) { emit("send").add("to", to).add("body", body); }

  public void ok(String id, JsonValue value) { emit("ok").add("id", id).add("value", value); }
  public void fail(String id, String error) { emit("fail").add("id", id).add("error", error); }
  public void unknown(String id, String error) { emit("unknown").add("id", id).add("error", error); }
  public void redirect(String id, String toOrNull) { emit("redirect").add("id", id).add("to", toOrNull); }

  public void log(String text) { emit("log").add("text", text); }
  public void reached(String situation) { emit("reached").add("situation", situation); }

  public void append(String file, String data) { emit("append").add("file", file).add("data", data); }
  public void write(String file, String data) { emit("write").add("file", file).add("data", data); }

  /** Acts like a blocking fsync: returns at once, but all later effects and events wait until the sync has succeeded. */
  public void sync(String file) { emit("sync").add("file", file); }

  /** Runs the task once, and returns the name of its timer. */
  public String schedule(long ms, Runnable task) {
    var name = Integer.toString(++timerCount);
    timers.put(name, task);
    emit("timer").add("name", name).add("ms", ms);
    return name;
  }

  public void cancel(String timer) {
    if (timers.remove(timer) != null) emit("cancel").add("name", timer);
  }

  /** Reports the status, unless it is the same as before. */
  public void status(String role, boolean primary, long term, List<String> members) {
    var status = effect("status").add("role", role).add("primary", primary).add("term", term);
    status.add("members", Json.array(members.toArray(new String[0])));
    report(status.add("logLength", latestStatus == null ? Json.NULL : latestStatus.get("logLength")));
  }

  /** Changes this field of the latest status, and of later ones. */
  public void logLength(long length) {
    if (latestStatus != null) report(new JsonObject(latestStatus).set("logLength", length));
  }

  private void report(JsonObject status) {
    if (!status.equals(latestStatus)) effects.add(status);
    latestStatus = status;
  }

  public void invariant(String name, Kind kind, Object key, JsonValue value) {
    var kindName = kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
    emit("invariant").add("name", name).add("kind", kindName).add("key", key.toString()).add("value", value);
  }

  public static List<String> strings(JsonValue list) {
    return list.asArray().values().stream().map(JsonValue::asString).toList();
  }

  /** Cuts off a torn record, and syncs the others, because a killed process leaves its writes in the page cache. */
  public Journal openJournal(String file, Start start) {
    var text = start.files().getString(file, "");
    var whole = text.substring(0, text.lastIndexOf('\n') + 1);
    if (whole.length() < text.length()) write(file, whole);
    if (!whole.isEmpty()) sync(file);
    return new Journal(this, file, whole.lines().map(line -> Json.parse(line).asObject()).toList());
  }

  /** A file with one line of JSON for each record. A crash keeps a record whole, or not at all. */
  public record Journal(Lockstep io, String file, List<JsonObject> recovered) {
    public void append(List<JsonObject> records) { io.append(file, lines(records)); }

    /** Atomically makes these records the only ones. */
    public void replace(List<JsonObject> records) { io.write(file, lines(records)); }

    /** All later effects wait until the records are durable. A failed sync is repeated. */
    public void sync() { io.sync(file); }

    private static String lines(List<JsonObject> records) {
      var text = new StringBuilder();
      for (var record : records) text.append(record).append('\n');
      return text.toString();
    }
  }

  /** The state machine of the workload "register". */
  public static final class Registers {
    private JsonObject values = Json.object();

    /** Takes the fields of an operation, and returns the answer for {@code ok}. */
    public JsonObject apply(String f, JsonObject value) {
      var key = value.get("key").toString();
      var old = Objects.requireNonNullElse(values.get(key), Json.NULL);
      var answer = Json.object();
      switch (f) {
        case "read" -> answer.add("value", old);
        case "write" -> values.set(key, value.get("value"));
        case "cas" -> {
          var applied = old.equals(value.get("from"));
          if (applied) values.set(key, value.get("to"));
          answer.add("applied", applied);
        }
        default -> throw new IllegalArgumentException("Unknown operation: " + f);
      }
      return answer;
    }

    public JsonObject snapshot() { return new JsonObject(values); }
    public void install(JsonObject snapshot) { values = new JsonObject(snapshot); }
  }

  private void step(JsonObject event, JsonArray answer) {
    latestEvent = event;
    var type = text(event, "event");
    if (type.equals("synced") && text(event, "error") == null) pendingSync = null;
    else if (type.equals("synced")) answer.add(effect("timer").add("name", RETRY_SYNC).add("ms", 50));
    else if (type.equals("timer") && text(event, "name").equals(RETRY_SYNC)) answer.add(pendingSync);
    else events.add(event);

    while (pendingSync == null && !(effects.isEmpty() && events.isEmpty())) {
      if (effects.isEmpty()) {
        dispatch(events.remove());
      } else {
        var effect = effects.remove();
        answer.add(effect);
        if (text(effect, "effect").equals("sync")) pendingSync = effect;
      }
    }
  }

  private void dispatch(JsonObject event) {
    switch (text(event, "event")) {
      case "start" -> node = newNode.apply(this, new Start(
          text(event, "node"), strings(event.get("nodes")), event.get("seed").asInt(), text(event, "workload"),
          event.get("settings").asObject(), text(event, "bug"), event.get("files").asObject()));
      case "message" -> node.onMessage(text(event, "from"), event.get("body").asObject());
      case "operation" -> node.onOperation(text(event, "id"), text(event, "f"), event.get("value"));
      case "timer" -> {
        // The node may have cancelled the timer while this event waited for a sync.
        var task = timers.remove(text(event, "name"));
        if (task != null) task.run();
      }
      default -> throw new IllegalArgumentException("Unknown event: " + event);
    }
  }

  private JsonObject emit(String name) {
    var effect = effect(name);
    effects.add(effect);
    return effect;
  }

  private static JsonObject effect(String name) { return Json.object().add("effect", name); }

  private static String text(JsonObject object, String field) {
    var value = object.get(field);
    return value.isNull() ? null : value.asString();
  }
}
