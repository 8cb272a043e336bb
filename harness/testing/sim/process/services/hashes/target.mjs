/** The sign-ups of signup.mjs, with each way to hash a password. */
export default {
  name: 'hashes',
  settings: {
    hash: [
      'all',
      'observe',
      'panic',
      'other-addon',
      'caught-addon',
      'optional-addon',
      'bcrypt',
      'bcrypt-sync',
      'bcryptjs',
      'bcryptjs-required',
      'argon2',
      'rust-argon2',
      'rust-bcrypt',
    ],
    reserve: ['no', 'yes'],
  },
  services: { api: { command: 'node signup.mjs', port: 8080 } },
  environment: { PORT: '{{port}}', HASH: '{{settings.hash}}', RESERVE: '{{settings.reserve}}' },
  requests: { signup: { request: 'POST /users/{{key}}', fail: 409 } },
  rules: {
    'a name is given once': {
      never: ({ ok, groupBy }) => groupBy(ok.signup, ({ inputs }) => inputs.key).filter(({ length }) => length > 1),
    },
  },
};
