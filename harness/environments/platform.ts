/**
 * What an operating system or a processor cannot do, with advice that works there. The functions take the platform as a
 * value, so that one machine can test them all. docs/2-basics/install.md has the table.
 */
import { readFileSync } from 'node:fs';

export interface Platform {
  readonly os: NodeJS.Platform;
  readonly arch: NodeJS.Architecture;
  /** AppArmor gives this user no rights in user namespaces, as on Ubuntu since 23.10. */
  readonly restrictsUserNamespaces?: boolean;
}

const RESTRICTION = 'kernel.apparmor_restrict_unprivileged_userns';

export function thisPlatform(): Platform {
  const { platform: os, arch } = process;
  return { os, arch, restrictsUserNamespaces: os === 'linux' && process.getuid?.() !== 0 && isOn(RESTRICTION) };
}

function isOn(setting: string): boolean {
  try {
    return readFileSync(`/proc/sys/${setting.replaceAll('.', '/')}`, 'latin1').trim() === '1';
  } catch {
    return false;
  }
}

const NAMES: { readonly [os in NodeJS.Platform]?: string } = { linux: 'Linux', darwin: 'macOS', win32: 'Windows' };
const nameOf = ({ os }: Platform): string => NAMES[os] ?? os;

/** Why no node can run as a process. */
export const processObstacle = ({ os }: Platform): string | undefined =>
  os === 'win32'
    ? 'environment local does not work on Windows, which cannot pause processes with signals: run the harness in WSL 2, or choose --env sim'
    : undefined;

export const namespacesObstacle = (platform: Platform): string | undefined =>
  platform.os === 'linux' ? undefined : `${nameOf(platform)} has no network namespaces`;

const LIFT_RESTRICTION = `AppArmor restricts user namespaces, so run the harness with sudo, or allow them with "sudo sysctl -w ${RESTRICTION}=0"`;

/** Adds the likely cause to the error of `unshare`. */
export const userNamespaceFailure = (error: string, { restrictsUserNamespaces }: Platform): string =>
  restrictsUserNamespaces === true ? `${error}; ${LIFT_RESTRICTION}` : error;

/** What to do if proxies are not enough to cut the links between nodes. */
export function fabricAdvice({ os, restrictsUserNamespaces }: Platform): string {
  if (os !== 'linux') return 'use --env docker, or --env ssh with Linux hosts';
  return restrictsUserNamespaces === true ? LIFT_RESTRICTION : 'use --fabric netns, --fabric rootless or --env docker';
}

/** Why the clocks of processes cannot be set through the vDSO. */
export function vdsoPlatformObstacle(platform: Platform): string | undefined {
  if (platform.os === 'linux' && platform.arch === 'x64') return undefined;
  const here = platform.os === 'linux' ? `Linux on ${platform.arch}` : nameOf(platform);
  return `the clock of a process can be set only on x86-64 Linux, not on ${here}`;
}

const SIMULATE = 'leave this nemesis out, or choose --env sim if the nodes run Node.js';

/** What to do without the vDSO. `node` is a program of the harness, which can use libfaketime. */
export function clockAdvice({ os }: Platform, program: 'node' | 'other'): string {
  if (program === 'other') return `libfaketime does not work for real systems: ${SIMULATE}`;
  return `libfaketime is not installed: ${os === 'darwin' ? 'brew install libfaketime' : 'install the package faketime'}`;
}

export const fuseObstacle = (platform: Platform): string | undefined =>
  platform.os === 'linux'
    ? undefined
    : `disk faults of real systems need the FUSE of Linux, not ${nameOf(platform)}: ${SIMULATE}`;

/** What to do if no container engine answers. `isInstalled`: its socket exists. */
export function engineAdvice({ os }: Platform, isInstalled: boolean): string {
  if (os === 'win32') return 'run the harness in WSL 2, because it cannot use the named pipe of Docker Desktop';
  if (os === 'darwin')
    return `${isInstalled ? 'start' : 'start or install'} Docker Desktop or Colima, or set DOCKER_HOST`;
  return isInstalled
    ? 'start Docker or Podman (systemctl start docker), or set DOCKER_HOST'
    : 'start Docker or Podman, install one (apt-get install docker.io, or Docker Desktop), or set DOCKER_HOST';
}
