export const ignore = ['node'];
export function read({ client, in: request, out, call, return: end }) {
  const row = { client, key: request.key, start: call, end, outcome: out.error ? 'unknown' : 'ok' };
  if (request.op === 0) return { op: 'write', value: request.value, ...row };
  if (request.op === 1) return { op: 'read', value: out.value ?? null, ...row };
  if (request.op === 2) return { op: 'write', value: null, existed: out.hit ?? false, ...row };
}
