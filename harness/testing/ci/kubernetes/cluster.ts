/** A real Kubernetes cluster for slow tests (cluster.sh). `kubectl` runs in its network, which reaches nothing else. */
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa, execaSync } from 'execa';
import { programFor, reasonToSkip } from '../../optional.ts';
import { type Projects, writeImages } from './images.ts';

const PROGRAMS = [
  ...['kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kubelet', 'kubectl'],
  ...['etcd', 'containerd', 'ctr', 'runc', '/usr/lib/cni/ptp', 'ip', 'openssl'],
];

/** Undefined if the cluster works here. */
export function whyNoCluster(): string | undefined {
  const missing = PROGRAMS.find((program) => programFor('kubernetes', [program]) === undefined);
  if (missing !== undefined) return `${missing} is not installed`;
  const works =
    process.getuid?.() === 0 &&
    availableParallelism() >= 2 &&
    !execaSync('unshare', ['--net', '--mount', 'true'], { reject: false }).failed;
  return reasonToSkip('kubernetes', works ? undefined : 'the cluster needs Linux, root, namespaces and two cores');
}

export class Cluster {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-cluster-')));
  #holder: ReturnType<typeof hold> | undefined;

  /** Starts the cluster, with an image for each project. */
  async open(projects: Projects): Promise<void> {
    await writeImages(this.folder, projects);
    const holder = hold(this.folder);
    this.#holder = holder;
    const failure = await Promise.race([once(holder.stdout, 'data').then(() => undefined), holder]);
    if (failure !== undefined) throw new Error(`the cluster did not start: ${failure.stderr}`);
  }

  async close(): Promise<void> {
    this.#holder?.stdin.end();
    await this.#holder;
    rmSync(this.folder, { recursive: true, force: true });
  }

  async kubectl(typed: string, input = ''): Promise<string> {
    const env = { KUBECONFIG: join(this.folder, 'kubeconfig'), KUBECACHEDIR: join(this.folder, 'cache') };
    const words = [`--net=/proc/${this.#holder?.pid}/ns/net`, 'kubectl', ...typed.split(' ')];
    return (await execa('nsenter', words, { env, input })).stdout;
  }
}

/** The cluster lasts until the input of this process ends. */
const hold = (folder: string) =>
  execa('bash', [fileURLToPath(new URL('cluster.sh', import.meta.url))], { cwd: folder, reject: false });
