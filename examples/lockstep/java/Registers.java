import com.eclipsesource.json.*;
import io.microraft.statemachine.StateMachine;
import java.util.*;
import java.util.function.Consumer;

/** The state machine. A command is an operation of a client, such as {"f":"cas","key":0,"from":3,"to":4}. */
final class Registers implements StateMachine {
  private final Lockstep io;
  private final Lockstep.Registers values = new Lockstep.Registers();

  Registers(Lockstep io) {
    this.io = io;
  }

  @Override public JsonObject runOperation(long index, Object operation) {
    var command = (JsonObject) operation;
    var f = command.get("f").asString();
    if (!f.equals("read")) io.invariant("applied-entry", Lockstep.Kind.AGREED, index, Json.value(command.toString()));
    return f.equals("new-term") ? Json.object() : values.apply(f, command);
  }

  @Override public Object getNewTermOperation() { return Json.object().add("f", "new-term"); }
  @Override public void takeSnapshot(long index, Consumer<Object> chunks) { chunks.accept(values.snapshot()); }
  @Override public void installSnapshot(long index, List<Object> chunks) { values.install((JsonObject) chunks.get(0)); }
}
