import com.eclipsesource.json.*;
import io.microraft.MembershipChangeMode;
import io.microraft.model.RaftModel;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.*;

/** Turns MicroRaft's default models into JSON and back, field by field. Leaves out zero, null and empty lists. */
final class Codec {
  private record Model(String type, Constructor<?> constructor, List<Field> fields) {}

  private static final Map<Class<?>, Model> BY_CLASS = new HashMap<>();
  private static final Map<String, Model> BY_TYPE = new HashMap<>();

  static {
    register("message", "AppendEntriesRequest", "AppendEntriesSuccessResponse", "AppendEntriesFailureResponse",
        "InstallSnapshotRequest", "InstallSnapshotResponse", "PreVoteRequest", "PreVoteResponse", "VoteRequest",
        "VoteResponse", "TriggerLeaderElectionRequest");
    register("log", "LogEntry", "SnapshotChunk", "RaftGroupMembersView");
    register("persistence", "RaftEndpointPersistentState", "RaftTermPersistentState");
    register("groupop", "UpdateRaftGroupMembersOp");
  }

  static JsonObject encode(RaftModel object) {
    var model = BY_CLASS.get(object.getClass());
    var json = Json.object().add("type", model.type);
    try {
      for (var field : model.fields) {
        var value = field.get(object);
        if (!isEmpty(value)) json.add(field.getName(), encodeValue(value));
      }
      return json;
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }

  static RaftModel decode(JsonObject json) {
    var model = BY_TYPE.get(json.get("type").asString());
    try {
      var object = (RaftModel) model.constructor.newInstance();
      for (var field : model.fields) {
        var value = json.get(field.getName());
        if (value != null) field.set(object, decodeValue(value, field.getType()));
        else if (Collection.class.isAssignableFrom(field.getType())) field.set(object, List.of());
      }
      return object;
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }

  private static boolean isEmpty(Object value) {
    if (value instanceof Number number) return number.longValue() == 0;
    return value == null || value instanceof Collection<?> items && items.isEmpty();
  }

  private static JsonValue encodeValue(Object value) {
    if (value instanceof Number number) return Json.value(number.longValue());
    if (value instanceof Boolean flag) return Json.value(flag);
    if (value instanceof Member member) return Json.value(member.getId());
    if (value instanceof MembershipChangeMode mode) return Json.value(mode.name());
    if (value instanceof RaftModel model) return encode(model);
    if (value instanceof JsonObject commandOrSnapshot) return commandOrSnapshot;
    var items = Json.array();
    for (var item : (Collection<?>) value) items.add(encodeValue(item));
    return items;
  }

  private static Object decodeValue(JsonValue json, Class<?> type) {
    if (type == int.class) return json.asInt();
    if (type == long.class) return json.asLong();
    if (type == boolean.class) return json.asBoolean();
    if (type == MembershipChangeMode.class) return MembershipChangeMode.valueOf(json.asString());
    if (json.isString()) return Member.parse(json.asString());
    if (json instanceof JsonObject object) return object.get("type") == null ? object : decode(object);
    var items = new ArrayList<>();
    for (var item : json.asArray()) items.add(decodeValue(item, Object.class));
    return items;
  }

  private static void register(String folder, String... types) {
    try {
      for (var type : types) {
        var modelClass = Class.forName("io.microraft.model.impl." + folder + ".Default" + type + "OrBuilder");
        var fields = new ArrayList<>(List.of(modelClass.getSuperclass().getDeclaredFields()));
        fields.addAll(List.of(modelClass.getDeclaredFields()));
        fields.removeIf(field -> field.getName().equals("builder") || field.getName().equals("groupId"));
        for (var field : fields) field.setAccessible(true);
        var model = new Model(type, modelClass.getConstructor(), fields);
        BY_CLASS.put(modelClass, model);
        BY_TYPE.put(type, model);
      }
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }
}
