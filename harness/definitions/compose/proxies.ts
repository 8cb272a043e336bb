/** Finds the addresses to which a proxy passes requests, in its configuration. Often the ports are written only there. It also knows the servers of frontends. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isFile } from '../../environments/executables.ts';
import { addressesIn } from './addresses.ts';
import { isFolder, scriptNameIn, scriptsIn, startOf } from './command.ts';
import { type Container, filesOf, imageNameOf } from './container.ts';
import type { Reader } from './project.ts';

export const isProxy = (container: Container): boolean =>
  /(?:^|\/)(?:nginx[\w-]*|openresty|traefik|caddy|haproxy|envoy[\w-]*|httpd)$/.test(imageNameOf(container));

const PAGE_SERVER =
  /^(?:npx )?(?:serve|http-server|react-scripts|ng|vue-cli-service|webpack(?:-dev-server)?|vite)(?: |$)/;

/** Whether it only serves the files of a frontend. Vite also runs backends, which depend on nothing or on one of the `databases`. */
export function servesPages(container: Container, folder: string, databases: readonly string[]): boolean {
  if (container.dependencies.some(({ name }) => databases.includes(name))) return false;
  const command = startOf(container)
    .words.join(' ')
    .replace(/^\S*sh -c /, '');
  return container.dependencies.length > 0 && PAGE_SERVER.test(scriptsIn(folder).get(scriptNameIn(command)) ?? command);
}

const CONFIGURATION = /^\/(?:etc|usr\/local\/(?:etc|openresty|apache2\/conf)|opt\/bitnami|config)(?:\/|$)/;
const NAME = /\.(?:conf|cfg|template|ya?ml|toml)$|Caddyfile|^default$/;
const MAX_FILES = 50;

export async function upstreamsOf(proxy: Container, { read }: Reader): Promise<Container['upstreams']> {
  const paths = filesOf(proxy).flatMap(({ from, to }) => {
    if (from === undefined || !CONFIGURATION.test(to) || /\.(?:key|pem|crt)$/.test(from)) return [];
    const below = isFolder(from) ? [from, join(from, 'conf.d')].filter(isFolder) : undefined;
    const inside = (folder: string) =>
      readdirSync(folder).flatMap((name) => (NAME.test(name) ? [join(folder, name)] : []));
    return below?.flatMap(inside) ?? [from];
  });
  const texts = [...(proxy.command?.words ?? [])];
  for (const path of paths.filter(isFile).slice(0, MAX_FILES)) {
    const [, text] = await read(path, 'configuration of a proxy');
    texts.push(
      text
        .replaceAll(/#.*/g, '')
        // The image of nginx fills templates with its variables.
        .replaceAll(/\$\{(\w+)\}|\{\$(\w+)\}/g, (all, a, b) => proxy.environment.get(a ?? b)?.value ?? all)
        .replaceAll(/address: *["']?([\w.-]+)["']?,?\s+port_value: *(\d+)/g, '$1:$2'),
    );
  }
  // `proxy_pass http://api` means the group `upstream api`, if there is one.
  const groups = texts.flatMap((text) => [...text.matchAll(/\bupstream\s+([\w.-]+)/g)].map(([, name]) => name));
  return addressesIn(texts).filter(([host, port]) => port !== 80 || !groups.includes(host));
}
