import com.eclipsesource.json.Json;
import io.microraft.model.RaftModel;
import io.microraft.model.impl.log.DefaultSnapshotEntryOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.*;
import io.microraft.model.persistence.*;
import io.microraft.persistence.*;
import java.util.*;

/** The durable state, as one file with a line of JSON for each record. A truncation replaces the file. */
final class Store implements RaftStore {
  static final String FILE = "raft.jsonl";

  private final Lockstep io;
  private final boolean skipsSync;
  private final TreeMap<Long, LogEntry> entries = new TreeMap<>();
  private RaftTermPersistentState term = new DefaultRaftTermPersistentStateOrBuilder().build();
  private RaftEndpointPersistentState endpoint;
  private RaftGroupMembersView initialMembers;
  private SnapshotChunk snapshot;

  Store(Lockstep io, String text, boolean skipsSync) {
    this.io = io;
    this.skipsSync = skipsSync;
    // A crash can tear the last line, and the next append must not continue it.
    var whole = text.substring(0, text.lastIndexOf('\n') + 1);
    whole.lines().forEach(line -> remember(Codec.decode(Json.parse(line).asObject())));
    if (!whole.isEmpty()) io.write(FILE, whole);
  }

  /** Null if the file is empty. */
  Member member() {
    return endpoint == null ? null : (Member) endpoint.getLocalEndpoint();
  }

  /** Null if this member has never finished a start. */
  RestoredRaftState restore() {
    if (initialMembers == null) return null;
    var snapshotEntry = snapshot == null ? null : new DefaultSnapshotEntryOrBuilder()
        .setIndex(snapshot.getIndex()).setTerm(snapshot.getTerm())
        .setGroupMembersView(snapshot.getGroupMembersView()).setSnapshotChunks(List.of(snapshot)).build();
    return new RestoredRaftState(endpoint, initialMembers, term, snapshotEntry, List.copyOf(entries.values()));
  }

  /** A new generation replaces the file in one step. After a crash, an empty file would bring back the founder without its votes. */
  @Override public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {
    if (endpoint == null) io.write(FILE, lines(List.of(state)));
    appendAndSync(state);
  }

  @Override public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) { appendAndSync(members); }
  @Override public void persistAndFlushTerm(RaftTermPersistentState state) { appendAndSync(state); }
  @Override public void persistLogEntries(List<LogEntry> added) { append(added); }
  @Override public void persistSnapshotChunk(SnapshotChunk chunk) { append(List.of(chunk)); }

  /** Our snapshots have one chunk, so none is ever incomplete. */
  @Override public void deleteSnapshotChunks(long index, int count) {}

  @Override public void truncateLogEntriesFrom(long index) { truncate(entries.tailMap(index, true)); }
  @Override public void truncateLogEntriesUntil(long index) { truncate(entries.headMap(index, true)); }

  @Override public void flush() {
    if (!skipsSync) io.sync(FILE);
  }

  private void appendAndSync(RaftModel record) {
    append(List.of(record));
    io.sync(FILE);
  }

  private void append(List<? extends RaftModel> records) {
    for (var record : records) remember(record);
    io.append(FILE, lines(records));
  }

  private void truncate(Map<Long, LogEntry> part) {
    part.clear();
    var records = new ArrayList<RaftModel>(List.of(endpoint, initialMembers, term));
    if (snapshot != null) records.add(snapshot);
    records.addAll(entries.values());
    io.write(FILE, lines(records));
  }

  private void remember(RaftModel record) {
    if (record instanceof LogEntry entry) entries.put(entry.getIndex(), entry);
    else if (record instanceof SnapshotChunk chunk) snapshot = chunk;
    else if (record instanceof RaftTermPersistentState state) term = state;
    else if (record instanceof RaftEndpointPersistentState state) endpoint = state;
    else initialMembers = (RaftGroupMembersView) record;
  }

  private static String lines(List<? extends RaftModel> records) {
    var text = new StringBuilder();
    for (var record : records) text.append(Codec.encode(record)).append('\n');
    return text.toString();
  }
}
