// Registers on Apache Ratis, behind the harness's wrapper protocol. Arguments: node, HTTP port, members, read option.
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.json.JSONObject;

public class Server {
  static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 1));

  record Answer(int status, Object body) {}

  public static void main(String[] args) throws IOException {
    var me = RaftPeerId.valueOf(args[0]);
    var peers = Arrays.stream(args[2].split(",")).map(member -> member.split("="))
      .map(parts -> RaftPeer.newBuilder().setId(parts[0]).setAddress(parts[1]).build());
    var group = RaftGroup.valueOf(GROUP, peers.toList());
    var address = group.getPeer(me).getAddress().split(":");

    var options = new RaftProperties();
    options.set("raft.grpc.server.host", address[0]);
    options.set("raft.grpc.server.port", address[1]);
    options.set("raft.server.storage.dir", "data");
    options.set("raft.server.read.option", args[3].toUpperCase(Locale.ROOT));
    options.set("raft.server.rpc.timeout.min", "1s");
    options.set("raft.server.rpc.timeout.max", "2s");
    var raft = RaftServer.newBuilder().setServerId(me).setGroup(group).setProperties(options)
      .setStateMachine(new Registers()).setOption(StartupOption.RECOVER).build();
    raft.start();

    var http = HttpServer.create(new InetSocketAddress(address[0], Integer.parseInt(args[1])), 200);
    http.setExecutor(Executors.newCachedThreadPool());
    http.createContext("/", exchange -> {
      var op = new String(exchange.getRequestBody().readAllBytes());
      var answer = op.isEmpty() ? status(raft) : invoke(raft, op);
      var body = answer.body().toString().getBytes();
      exchange.sendResponseHeaders(answer.status(), body.length);
      try (var out = exchange.getResponseBody()) {
        out.write(body);
      }
    });
    http.start();
  }

  static Answer status(RaftServer raft) throws IOException {
    var info = raft.getDivision(GROUP).getInfo();
    // Term and role cannot be read at once. A former leader must not report the term of its successor.
    while (true) {
      long term = info.getCurrentTerm();
      var status = new JSONObject().put("term", term).put("role", info.getCurrentRole());
      if (term == info.getCurrentTerm()) return new Answer(200, status);
    }
  }

  /** 503: the operation did not happen. 500: its outcome is unknown. */
  static Answer invoke(RaftServer raft, String op) {
    try {
      if (!raft.getDivision(GROUP).getInfo().isLeader()) return new Answer(503, "not the leader");
      boolean isRead = new JSONObject(op).getString("f").equals("read");
      var request = RaftClientRequest.newBuilder().setClientId(ClientId.randomId()).setCallId(1)
        .setServerId(raft.getId()).setGroupId(GROUP).setMessage(Message.valueOf(op))
        .setType(isRead ? RaftClientRequest.readRequestType() : RaftClientRequest.writeRequestType());
      var reply = raft.submitClientRequestAsync(request.build()).get(4, TimeUnit.SECONDS);
      if (!reply.isSuccess()) throw reply.getException();
      return new Answer(200, reply.getMessage().getContent().toStringUtf8());
    } catch (Exception error) {
      return new Answer(500, error);
    }
  }

  static class Registers extends BaseStateMachine {
    final Map<Object, Object> values = new HashMap<>();

    @Override public CompletableFuture<Message> query(Message request) {
      return perform(new JSONObject(request.getContent().toStringUtf8()));
    }

    @Override public CompletableFuture<Message> applyTransaction(TransactionContext context) {
      var entry = context.getLogEntry();
      var answer = perform(new JSONObject(entry.getStateMachineLogEntry().getLogData().toStringUtf8()));
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return answer;
    }

    synchronized CompletableFuture<Message> perform(JSONObject op) {
      JSONObject input = op.getJSONObject("value"), answer = new JSONObject();
      Object key = input.get("key"), present = values.getOrDefault(key, JSONObject.NULL);
      switch (op.getString("f")) {
        case "read" -> answer.put("value", present);
        case "write" -> values.put(key, input.get("value"));
        case "cas" -> {
          boolean applies = present.equals(input.get("from"));
          if (applies) values.put(key, input.get("to"));
          answer.put("applied", applies);
        }
      }
      return CompletableFuture.completedFuture(Message.valueOf(answer.toString()));
    }
  }
}
