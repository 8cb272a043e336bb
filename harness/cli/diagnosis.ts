/**
 * Checks this machine for `harness doctor`: Node, the compiled checker, each environment, and the programs of services
 * such as etcd. The checker has to find a stale read in a small history. An error in a check is a result, not a crash.
 */
import type { Op } from '../../histories/op.ts';
import type { Binary, Target } from '../../targets/target.ts';
import { REBUILD } from '../core/errors.ts';
import { targetNamed, targets } from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { findBinary, problemWith } from '../environments/executables.ts';
import { environments } from '../environments/index.ts';
import type { EnvironmentOptions } from '../environments/options.ts';
import { probeDisassembler, probeLayer } from '../environments/sim/binaries/probe.ts';
import { probeServer, SERVER_PROGRAMS } from '../environments/sim/server/probe.ts';
import { type Canvas, paragraph } from '../report/layout.ts';
import { judgeHistory } from '../runner/verdict/judge.ts';

export interface Diagnosis extends Findings {
  /** True if the checker and at least one environment work, and all hosts that were named. */
  readonly ok: boolean;
}

export async function diagnose(options: EnvironmentOptions = {}): Promise<Diagnosis> {
  const node: Finding = { name: 'node', ok: true, detail: `${process.version} on ${process.platform} ${process.arch}` };
  const checker = await finding('checker', probeChecker);
  const found = await Promise.all(
    Object.values(environments).map((environment) => finding(environment.name, () => environment.probe())),
  );
  const systems = await Promise.all(
    Object.keys(targets).flatMap((name) =>
      binariesOf(targetNamed(name)).map((binary) => finding(name, () => probeBinary(binary))),
    ),
  );
  const databases = await Promise.all(
    SERVER_PROGRAMS.map((program) => finding(program.replace('-server', ''), async () => probeServer(program))),
  );
  const layer = await finding('layer', probeLayer);
  const disassembler = await finding('objdump', async () => probeDisassembler());
  const hosts = options.hosts && (await diagnoseHosts(options));
  const ok = checker.ok && found.some((one) => one.ok) && (hosts ?? []).every((host) => host.ok);
  return { ok, node, checker, environments: found, systems, databases, layer, disassembler, ...(hosts && { hosts }) };
}

async function diagnoseHosts(options: EnvironmentOptions): Promise<readonly Finding[]> {
  const { probeHosts } = await import('../environments/ssh/probe.ts');
  return probeHosts(
    options,
    Object.keys(targets).flatMap((name) => binariesOf(targetNamed(name))),
  );
}

/** The programs that a service needs. A target that is a program of the simulation needs none. */
function binariesOf(target: Target): readonly Binary[] {
  const run = target.run({ settings: settingsOf(target, {}) });
  return run.kind === 'service' ? run.binaries : [];
}

type Probe = { readonly ok: true; readonly detail: string } | { readonly ok: false; readonly reason: string };

async function finding(name: string, probe: () => Promise<Probe>): Promise<Finding> {
  try {
    return { name, ...(await probe()) };
  } catch (error) {
    return { name, ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
}

async function probeBinary(binary: Binary): Promise<Probe> {
  const found = await findBinary(binary);
  const reason = problemWith(binary, found);
  if (reason !== undefined) return { ok: false, reason };
  return { ok: true, detail: 'version' in found ? `${binary.name} ${found.version}, ${found.path}` : binary.name };
}

async function probeChecker(): Promise<Probe> {
  const { valid, algorithm } = await judgeHistory(STALE_READ, { model: 'cas-register' });
  if (valid === false) return { ok: true, detail: `WebAssembly, ${algorithm}: finds a stale read` };
  return {
    ok: false,
    reason: `did not find a stale read (verdict: ${valid === true ? 'valid' : valid}): ${REBUILD}; if that does not help, report it`,
  };
}

const STALE_READ: readonly Op[] = [
  { index: 0, time: 0, process: 0, type: 'invoke', f: 'write', value: { value: 1 } },
  { index: 1, time: 1, process: 0, type: 'ok', f: 'write', value: { value: 1 } },
  { index: 2, time: 2, process: 0, type: 'invoke', f: 'read', value: {} },
  { index: 3, time: 3, process: 0, type: 'ok', f: 'read', value: { value: 2 } },
];

type Finding = { readonly name: string } & (
  | { readonly ok: true; readonly detail: string }
  | { readonly ok: false; readonly reason: string }
);

interface Findings {
  readonly node: Finding;
  readonly checker: Finding;
  readonly environments: readonly Finding[];
  /** The programs of the services, with the name of their target. */
  readonly systems: readonly Finding[];
  /** The servers that can be nodes of the simulation. */
  readonly databases?: readonly Finding[];
  /** What runs unchanged programs in the simulation. */
  readonly layer?: Finding;
  /** What finds their locks for the nemesis `stall`. */
  readonly disassembler?: Finding;
  /** The machines of `--hosts`. */
  readonly hosts?: readonly Finding[];
}

/** Formats the diagnosis as text. */
export function diagnosisReport(findings: Findings, canvas: Canvas): string {
  const { node, checker, environments, systems, databases, layer, disassembler, hosts } = findings;
  const { bold } = canvas.style;
  return [
    ...[node, checker].map((finding) => line(finding, canvas)),
    '',
    `${bold('Environments')} (you need only the one that you use)`,
    ...environments.map((finding) => line(finding, canvas)),
    '',
    `${bold('Services')} (optional: only to test or use these systems)`,
    ...systems.map((finding) => line(finding, canvas)),
    ...(databases === undefined
      ? []
      : [
          '',
          `${bold('Databases in the simulation')} (optional)`,
          ...databases.map((finding) => line(finding, canvas)),
        ]),
    ...(layer === undefined ? [] : ['', bold('Unchanged servers in the simulation'), line(layer, canvas)]),
    ...(disassembler === undefined ? [] : [line(disassembler, canvas)]),
    ...(hosts === undefined ? [] : ['', bold('Hosts'), ...hosts.map((finding) => line(finding, canvas))]),
  ].join('\n');
}

function line(finding: Finding, { style, width }: Canvas): string {
  const mark = finding.ok ? style.green('works') : style.red('fails');
  const text = `${finding.name.padEnd(10)} ${finding.ok ? finding.detail : finding.reason}`;
  return `  ${mark}  ${paragraph(text, width, 9).trimStart()}`;
}
