import com.eclipsesource.json.JsonObject;
import io.microraft.model.RaftModel;
import io.microraft.model.impl.log.DefaultSnapshotEntryOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.*;
import io.microraft.model.persistence.*;
import io.microraft.persistence.*;
import java.util.*;

/** The durable state, as records of a journal. A truncation replaces the file. */
final class Store implements RaftStore {
  private final Lockstep.Journal journal;
  private final boolean skipsSync;
  private final TreeMap<Long, LogEntry> entries = new TreeMap<>();
  private RaftTermPersistentState term = new DefaultRaftTermPersistentStateOrBuilder().build();
  private RaftEndpointPersistentState endpoint;
  private RaftGroupMembersView initialMembers;
  private SnapshotChunk snapshot;

  Store(Lockstep.Journal journal, List<JsonObject> records, boolean skipsSync) {
    this.journal = journal;
    this.skipsSync = skipsSync;
    for (var record : records) remember(Codec.decode(record));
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
    if (endpoint == null) journal.replace(encode(List.of(state)));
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
    if (!skipsSync) journal.sync();
  }

  private void appendAndSync(RaftModel record) {
    append(List.of(record));
    journal.sync();
  }

  private void append(List<? extends RaftModel> records) {
    for (var record : records) remember(record);
    journal.append(encode(records));
  }

  private void truncate(Map<Long, LogEntry> part) {
    part.clear();
    var records = new ArrayList<RaftModel>(List.of(endpoint, initialMembers, term));
    if (snapshot != null) records.add(snapshot);
    records.addAll(entries.values());
    journal.replace(encode(records));
  }

  private void remember(RaftModel record) {
    if (record instanceof LogEntry entry) entries.put(entry.getIndex(), entry);
    else if (record instanceof SnapshotChunk chunk) snapshot = chunk;
    else if (record instanceof RaftTermPersistentState state) term = state;
    else if (record instanceof RaftEndpointPersistentState state) endpoint = state;
    else initialMembers = (RaftGroupMembersView) record;
  }

  private static List<JsonObject> encode(List<? extends RaftModel> records) {
    return records.stream().map(Codec::encode).toList();
  }
}
