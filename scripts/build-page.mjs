/**
 * Builds the pages of the harness. The page of a report is a single HTML file that contains its scripts and styles. Its
 * security policy blocks all other scripts and all network access. The page of `harness serve` has a separate script
 * and style, and the server sends its policy. Skips a page that is newer than the files it was built from.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { isNewerThan, replaceFile } from './build-files.mjs';

const STYLES = ['harness/report/app', 'harness/serve/app'];
const CORE = 'dist/checkers/linearizable/core.wasm';
const DOCUMENT = 'index.html';
const OTHER_SOURCES = ['package-lock.json', 'tsconfig.json', 'scripts/build-page.mjs', CORE];

export async function buildReportPage(root, changed) {
  await buildPage(root, { from: 'harness/report/app', to: 'dist/harness/report/page.html', changed });
  await buildPage(root, { from: 'harness/report/app/campaign', to: 'dist/harness/report/campaign.html', changed });
}

async function buildPage(root, { from, to, changed }) {
  const output = path.join(root, to);
  if (isUpToDate(root, output, from, changed)) return;
  const { viteSingleFile } = await import('vite-plugin-singlefile');
  const outputs = await bundle(root, from, {
    define: { CORE_WASM: JSON.stringify(readFileSync(path.join(root, CORE), 'base64')) },
    plugins: [viteSingleFile({ removeViteModuleLoader: true })],
    build: { assetsInlineLimit: Number.POSITIVE_INFINITY },
  });
  const page = outputs.find(({ fileName }) => fileName === DOCUMENT);
  if (page === undefined) throw new Error(`Vite created no ${DOCUMENT} from ${from}`);
  replaceFile(output, withPolicy(String(page.source)));
}

export async function buildServePage(root, changed) {
  const [from, to] = ['harness/serve/app', 'dist/harness/serve/page'];
  const document = path.join(root, to, DOCUMENT);
  if (isUpToDate(root, document, from, changed)) return;
  const outputs = await bundle(root, from, {
    base: '/assets/',
    build: {
      assetsDir: '',
      rolldownOptions: { output: { entryFileNames: 'app.mjs', assetFileNames: 'app.[ext]' } },
    },
  });
  // Write the document last, because its time decides if the page is up to date.
  const isLast = ({ fileName }) => Number(fileName === DOCUMENT);
  for (const file of outputs.toSorted((a, b) => isLast(a) - isLast(b))) {
    replaceFile(path.join(root, to, file.fileName), file.type === 'chunk' ? file.code : file.source);
  }
}

async function bundle(root, from, options) {
  const { build } = await import('vite');
  const result = await build({
    ...options,
    root: path.join(root, from),
    configFile: false,
    plugins: [...(options.plugins ?? []), listingSources(root, from)],
    logLevel: 'warn',
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    build: { write: false, modulePreload: false, ...options.build },
  });
  return (Array.isArray(result) ? result[0] : result).output;
}

/** Adds a policy that allows scripts and styles by their hashes, so that no script from a history can run. */
function withPolicy(html) {
  const scripts = hashesOf(html, /<script type="module"[^>]*>([\s\S]*?)<\/script>/g);
  const styles = hashesOf(html, /<style[^>]*>([\s\S]*?)<\/style>/g);
  if (scripts.length === 0 || styles.length === 0) throw new Error('the page has no inline script or no inline style');
  const policy = [
    "default-src 'none'",
    `script-src ${scripts.join(' ')} 'wasm-unsafe-eval'`,
    `style-src ${styles.join(' ')}`,
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  return html.replace('<head>', () => `<head>\n    <meta http-equiv="Content-Security-Policy" content="${policy}" />`);
}

function hashesOf(html, elements) {
  return Array.from(html.matchAll(elements), ([, text]) => {
    return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  });
}

const sourceListOf = (root, from) => path.join(root, 'dist', `${from}.sources`);

/** Lists the files that a page imports, so that an edit of any other file does not build it again. */
const listingSources = (root, from) => ({
  name: 'listing-sources',
  generateBundle() {
    const files = [...this.getModuleIds()].map((id) => id.replace(/\?.*/, '')).filter((file) => existsSync(file));
    replaceFile(sourceListOf(root, from), files.map((file) => path.relative(root, file)).join('\n'));
  },
});

function isUpToDate(root, output, from, changed) {
  if (!existsSync(sourceListOf(root, from))) return false;
  const listed = [...readFileSync(sourceListOf(root, from), 'utf8').split('\n'), ...OTHER_SOURCES];
  // Style sheets import each other without the bundler's modules.
  const files = [
    ...listed.map((file) => path.resolve(root, file)),
    ...STYLES.flatMap((one) => styleSheetsIn(path.join(root, one))),
  ];
  return files.every((file) => existsSync(file)) && isNewerThan(output, files, changed);
}

function styleSheetsIn(folder) {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.css'))
    .map((entry) => path.join(entry.parentPath, entry.name));
}
