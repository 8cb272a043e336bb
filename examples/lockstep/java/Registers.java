import com.eclipsesource.json.*;
import io.microraft.statemachine.StateMachine;
import java.util.*;
import java.util.function.Consumer;

/** The state machine. A command is an operation of a client, such as {"f":"cas","key":0,"from":3,"to":4}. */
final class Registers implements StateMachine {
  private final Lockstep io;
  private JsonObject values = Json.object();

  Registers(Lockstep io) {
    this.io = io;
  }

  @Override public JsonObject runOperation(long index, Object operation) {
    var command = (JsonObject) operation;
    var f = command.get("f").asString();
    var key = String.valueOf(command.get("key"));
    var current = Objects.requireNonNullElse(values.get(key), Json.NULL);
    if (f.equals("read")) return Json.object().add("value", current);

    io.invariant("applied-entry", Lockstep.Kind.AGREED, index, Json.value(command.toString()));
    if (f.equals("cas")) {
      var applied = current.equals(command.get("from"));
      if (applied) values.set(key, command.get("to"));
      return Json.object().add("applied", applied);
    }
    if (f.equals("write")) values.set(key, command.get("value"));
    return Json.object();
  }

  @Override public Object getNewTermOperation() { return Json.object().add("f", "new-term"); }
  @Override public void takeSnapshot(long index, Consumer<Object> chunks) { chunks.accept(new JsonObject(values)); }
  @Override public void installSnapshot(long index, List<Object> chunks) { values = new JsonObject((JsonObject) chunks.get(0)); }
}
