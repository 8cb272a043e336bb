// No release survives a power failure, which is a bug of its own.
import target from './target.mjs';

export default {
  ...target,
  promises: { risingTerms: true, oneLeaderPerTerm: true, majorityServes: true, survivesPowerFailure: false },
};
