import io.microraft.RaftEndpoint;

/**
 * A removed member of MicroRaft ends for ever, so its node returns as a new member with an empty log. The first member on
 * node n2 is "n2", and "n2.57" is the one that was added to the member list of log index 57.
 */
record Member(String node, long generation) implements RaftEndpoint {
  static Member parse(String id) {
    var parts = id.split("\\.");
    return new Member(parts[0], parts.length == 1 ? 0 : Long.parseLong(parts[1]));
  }

  static String nodeOf(RaftEndpoint endpoint) {
    return endpoint == null ? null : ((Member) endpoint).node;
  }

  @Override public String getId() {
    return generation == 0 ? node : node + "." + generation;
  }
}
