/** Refuses wrong arguments of the benchmarks that run campaigns, in one sentence. */

const BAD_ARGUMENTS = 254;

export function requireLimits(values: {
  readonly seconds?: string;
  readonly minutes?: string;
  readonly seeds?: string;
}): void {
  for (const name of ['seconds', 'minutes'] as const) {
    if (!(Number(values[name] ?? 1) > 0)) refuse(`--${name} must be a number above 0, not ${values[name]}.`);
  }
  if (!/^\d+(,\d+)*$/.test(values.seeds ?? '1')) refuse(`--seeds must be a list such as 1,2, not ${values.seeds}.`);
}

export function orRefuse<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    return refuse((error as Error).message);
  }
}

export function refuse(problem: string): never {
  console.error(problem);
  process.exit(BAD_ARGUMENTS);
}
