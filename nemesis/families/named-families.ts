/** The families of nemeses for a system of named services, whose shapes can name them: `kill:worker`, `disk:db`. */
import { UserError } from '../../harness/core/errors.ts';
import type { NamedService } from '../../targets/named-service.ts';
import { replicasNamed, shapesOfServices, viewOfNodes } from '../aiming/services.ts';
import { fieldsOf } from '../decisions/decision.ts';
import { nemeses, traitsOf } from '../index.ts';
import type { Nemesis, NemesisFamily } from '../nemesis.ts';
import { partition } from '../network/partition.ts';
import { pause } from '../processes/pause.ts';
import { stall } from '../stalls/stall.ts';
import { diskOfServices } from '../storage/disk.ts';

type Families = { readonly [name: string]: NemesisFamily };

/** A service cannot have such a name, because a shape such as `kill:all` would mean two things. */
export const WORDS_OF_SHAPES = [...Object.keys(pause.shapes), ...Object.keys(partition.shapes), 'any'];

/** `own` are the families of the target. The result replaces the built-in families of the same names. */
export function namingServices(own: Families, services: readonly NamedService[] | undefined): Families {
  if (services === undefined) return own;
  const builtIn = Object.entries({ ...nemeses, stall, disk: diskOfServices }).filter(
    ([name, { shapes }]) => traitsOf(name).takesService || Object.hasOwn(shapes, 'n1+n3'),
  );
  const families: Families = { ...Object.fromEntries(builtIn), ...own };
  const named = Object.entries(families).map(([name, family]): [string, NemesisFamily] => {
    const bound = Object.hasOwn(family.shapes, 'n1+n3')
      ? withNames(family, services)
      : withVictim(name, family, services);
    const of = (shape?: string): Nemesis | undefined => {
      const finished = services.find((one) => one.role === 'once' && shape?.split('+').includes(one.name));
      if (finished === undefined) return bound.of(shape);
      throw new UserError(`no fault can hit ${finished.name}, because it ends before the test: name another service`);
    };
    return [name, { ...bound, of }];
  });
  return Object.fromEntries(named);
}

/** For a family whose shapes say which nodes it hits. */
function withNames(family: NemesisFamily, services: readonly NamedService[]): NemesisFamily {
  const ofPeers = Object.entries(family.shapes).filter(([shape]) => !/^n1|^zone/.test(shape));
  const { shapes, drawnShapes } = shapesOfServices(services, family === partition ? 'links' : 'nodes');
  return {
    ...family,
    shapes: { ...shapes, ...Object.fromEntries(ofPeers) },
    drawnShapes,
    of: (shape) => family.of(shape, services),
  };
}

/** For a family whose shapes say what it does. A name may follow: `clock:api`, `disk:torn-write+db`, `crash:kill+worker`. */
function withVictim(name: string, family: NemesisFamily, services: readonly NamedService[]): NemesisFamily {
  return {
    ...family,
    shapes: Object.fromEntries(Object.entries(family.shapes).filter(([shape]) => !shape.includes('+n1'))),
    of(shape) {
      const words = shape?.split('+') ?? [];
      const [named, second] = words.filter(
        (word) => !Object.hasOwn(family.shapes, word) && replicasNamed(word, services),
      );
      const victims = replicasNamed(named ?? '', services);
      const rest = words.filter((word) => word !== named).join('+') || undefined;
      if (victims === undefined || second !== undefined || Object.hasOwn(family.shapes, shape ?? ''))
        return family.of(shape, services);
      const nemesis = rest?.endsWith('clients') ? undefined : family.of(rest, services);
      return nemesis && confined({ ...nemesis, name: `${name}:${shape}` }, victims);
    },
  };
}

/** The nemesis sees no other nodes than these. */
function confined(nemesis: Nemesis, victims: readonly string[]): Nemesis {
  return {
    ...nemesis,
    ...(nemesis.points && { points: { ...nemesis.points, victims } }),
    next(view, previous, random) {
      const own = (nodes: readonly string[]) => nodes.filter((node) => victims.includes(node));
      const services = view.services?.filter(({ nodes }) => own(nodes).length > 0);
      const narrow = { ...view, ...viewOfNodes(own(view.nodes), services), up: own(view.up) };
      // A fault at an event waits on one replica, for something that this replica does.
      const node = nemesis.trigger && random.pick(victims);
      const events = node === undefined ? undefined : view.events?.filter(({ seenOn }) => seenOn?.includes(node));
      const op = nemesis.next({ ...narrow, ...(events && { events }) }, previous, random);
      // A reproduction finds the nemesis of a decision by this name.
      return op && { ...op, value: { ...fieldsOf(op), ...(node && { node }), nemesis: nemesis.name } };
    },
  };
}
