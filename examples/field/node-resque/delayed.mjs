// Both versions of this row lose the jobs of a killed worker, so the rule asks only that a scheduler goes on.
import target from './target.mjs';

export default {
  ...target,
  requests: { later: { request: 'POST /later/ship/{{unique}}' } },
  rules: {
    'every delayed job leaves the schedule': {
      when: 'in the end',
      within: 240,
      never: ({ redis }) => redis('zrange', 'resque:delayed_queue_schedule', '0', '-1'),
    },
  },
};
