/**
 * Keeps the reader's place in the address, so that a reload, a link and Back show the same:
 * `#messages&time=1.5,1.6&message=812&node=n1`. The first word is the section, and thereby the view.
 */
import { EVERYTHING, type Filter } from './filters.ts';
import type { NodePlace } from './node-source.ts';
import type { Page } from './page.ts';

/** An empty text stands for the default, which the address leaves out. */
interface Field {
  readonly source: { subscribe(listener: () => void): unknown };
  get(): string;
  /** Users can edit the address, so a text that names nothing in this run gives the default. */
  set(text: string): void;
}

const numberIn = (text = ''): number | undefined => (/^-?\d+(?:\.\d+)?$/.test(text) ? Number(text) : undefined);
const wholeIn = (text: string): number | undefined => (/^\d{1,15}$/.test(text) ? Number(text) : undefined);

function fieldsOf(page: Page): { readonly [name: string]: Field } {
  const { run, view, selected, message, step, filter, logFilter, nodeTrail } = page;
  const counter = (source: Page['step']): Field => ({
    source,
    get: () => String(source.value ?? ''),
    set: (text) => source.set(wholeIn(text)),
  });
  const ofFilter = (source: Page['filter'], name: keyof Filter): Field => ({
    source,
    get: () => source.value[name],
    set: (text) => source.set(text === source.value[name] ? source.value : { ...source.value, [name]: text }),
  });
  const time = (...seconds: readonly number[]): string => seconds.map((one) => Number(one.toFixed(9))).join();
  return {
    step: counter(step),
    time: {
      source: view,
      get: () => (time(view.min, view.max) === time(view.first, view.last) ? '' : time(view.min, view.max)),
      set(text) {
        const [min, max] = text.split(',').map(numberIn);
        if (min === undefined || max === undefined) view.showAll();
        else view.show(min, max);
      },
    },
    // By the index in the history, which is the same in each report of the run.
    operation: {
      source: selected,
      get: () => String(run.operations?.id[selected.value ?? -1] ?? ''),
      set(text) {
        const at = run.operations?.id.indexOf(wholeIn(text) ?? -1) ?? -1;
        selected.set(at < 0 ? undefined : at);
      },
    },
    message: counter(message),
    ...Object.fromEntries((Object.keys(EVERYTHING) as (keyof Filter)[]).map((name) => [name, ofFilter(filter, name)])),
    logNode: ofFilter(logFilter, 'node'),
    logText: ofFilter(logFilter, 'text'),
    list: {
      source: nodeTrail,
      get() {
        const place = nodeTrail.value.at(-1);
        return place === undefined ? '' : [place.of, place.atNs?.toFixed(0), place.sent, place.node].join();
      },
      set: (text) => nodeTrail.set(listIn(text, page)),
    },
  };
}

function listIn(text: string, { run: { report } }: Page): readonly NodePlace[] {
  const [named, atNs = '', sent = '', ...rest] = text.split(',');
  const of = (['cause', 'shrunk', 'original'] as const).find((one) => one === named);
  const nodes = [...report.nodes.map(({ node }) => node), ...(report.cause?.picture.nodes ?? [])];
  const node = nodes.find((one) => one === rest.join());
  return of === undefined || node === undefined ? [] : [{ of, node, atNs: wholeIn(atNs), sent: wholeIn(sent) }];
}

/** Browsers refuse to change the address much more often than this, and a drag changes the time in each frame. */
const WRITE_INTERVAL_MS = 350;

/** Call this before the page is rendered. Back undoes a series of changes of the same fields at once, such as a drag. */
export function keepInAddress(page: Page): void {
  const { section, sections } = page;
  const fields = Object.entries(fieldsOf(page));
  const texts = (): readonly string[] => fields.map(([, field]) => field.get());
  /** What the address has, and the fields whose change has led to it. */
  let known = { section: section.value, id: section.value.id, texts: texts(), changed: '' };
  const read = (): void => {
    const address = new URLSearchParams(location.hash.slice(1));
    const id = sections.find((one) => address.has(one)) ?? sections[0];
    if (id !== known.id || section.value !== known.section) section.set({ id, isAsked: true });
    for (const [name, field] of fields) field.set(address.get(name) ?? '');
    known = { section: section.value, id, texts: texts(), changed: '' };
  };
  const write = (): void => {
    const now = texts();
    const hasMoved = section.value !== known.section;
    const changed = hasMoved ? '' : fields.flatMap(([name], at) => (now[at] === known.texts[at] ? [] : name)).join();
    const id = hasMoved ? section.value.id : (sectionInSight(sections) ?? known.id);
    if (now.every((text, at) => text === known.texts[at]) && (!hasMoved || id === known.id)) {
      known = { ...known, section: section.value };
      return;
    }
    const values = fields.flatMap(([name], at) => (now[at] ? `${name}=${encoded(now[at])}` : []));
    history[!hasMoved && changed === known.changed ? 'replaceState' : 'pushState'](
      null,
      '',
      `#${[id, ...values].join('&')}`,
    );
    known = { section: section.value, id, texts: now, changed };
  };
  let [isDue, writtenAt] = [false, Number.NEGATIVE_INFINITY];
  const writeSoon = (): void => {
    if (isDue) return;
    isDue = true;
    const later = (): void => {
      [isDue, writtenAt] = [false, performance.now()];
      write();
    };
    setTimeout(later, writtenAt + WRITE_INTERVAL_MS - performance.now());
  };
  // The browser would restore a position before the view is there.
  history.scrollRestoration = 'manual';
  read();
  addEventListener('popstate', read);
  for (const source of [section, ...fields.map(([, field]) => field.source)]) source.subscribe(writeSoon);
}

const encoded = (text: string): string => encodeURIComponent(text.toWellFormed()).replaceAll('%2C', ',');

/** A link opens the section in which the reader has zoomed or selected, also if they have scrolled there. */
function sectionInSight(sections: Page['sections']): string | undefined {
  const isReached = (id: string): boolean => {
    const top = document.getElementById(id)?.getBoundingClientRect().top;
    return top !== undefined && top < innerHeight / 2;
  };
  return sections.findLast(isReached);
}
