/** Sends the actions of the nemesis `operator` through the request of `wrapper`. */
import type {
  AnyDefinition,
  NemesisContext,
  OperatorContext,
  OperatorDefinition,
  Wrapper,
} from '../../../targets/definition.ts';
import { at } from '../../../targets/exchange.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { DidNotHappen, hostAndPort } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { portsOf } from '../../placeholders/placeholders.ts';
import { unexplained } from '../clients/http-answers.ts';
import { HttpSender } from '../clients/http-sender.ts';
import { textOf } from '../user-code/user-code.ts';
import { callWrapper, routesToWrapper } from './client.ts';

/** The field `operator`, with the actions that `wrapper.operator` names. */
export function operatorIn(definition: AnyDefinition): OperatorDefinition | undefined {
  const { wrapper, operator } = definition;
  if (wrapper?.operator === undefined) return operator;
  const on = (context: NemesisContext) => new WrapperOperator(definition, wrapper, context);
  const all: OperatorDefinition = {
    snapshot: (context) => on(context).act('snapshot', { node: context.node, via: context.node }),
    transfer: (context) => on(context).transfer(),
    changeMembers: (context, members) => on(context).changeMembers(context, members),
  };
  return { ...operator, ...Object.fromEntries(wrapper.operator.map((action) => [action, all[action]])) };
}

/** The node of an action, and the one that gets the request. */
interface Route {
  readonly node: NodeId;
  readonly via: NodeId;
}

class WrapperOperator {
  readonly #definition: AnyDefinition;
  readonly #wrapper: Wrapper;
  readonly #context: NemesisContext;

  constructor(definition: AnyDefinition, wrapper: Wrapper, context: NemesisContext) {
    this.#definition = definition;
    this.#wrapper = wrapper;
    this.#context = context;
  }

  async act(f: string, route: Route): Promise<void> {
    const { answer } = await this.#call(route.via, f, { node: route.node, addresses: this.#addressesOf(route) });
    if (!/^\s*\{\s*\}\s*$/.test(answer.text)) throw unexplained(answer, `the answer to ${f} must be {}`);
  }

  /** Only the leader accepts it, so a refusal leads to the next node. */
  async transfer(): Promise<void> {
    const { node, nodes } = this.#context;
    const refusals: string[] = [];
    for (const via of nodes) {
      try {
        return await this.act('transfer', { node, via });
      } catch (error) {
        if (!(error instanceof DidNotHappen)) throw error;
        refusals.push(`${via}: ${error.message}`);
      }
    }
    throw new DidNotHappen(`no node accepts transfer (${refusals.join('; ')})`);
  }

  /** Takes one step from the members that the cluster reports, so an earlier request without an answer needs no guess. */
  async changeMembers({ leave, join, leaving = [] }: OperatorContext, wanted: readonly NodeId[]): Promise<boolean> {
    const { members, via } = await Promise.any(this.#context.nodes.map((node) => this.#membersAt(node))).catch(
      ({ errors }: AggregateError) => {
        throw new Error(`no node reports the members (${[...new Set(errors.map(textOf))].join('; ')})`);
      },
    );
    // Only a node that was asked to leave loses its data, so a list that lacks a member by mistake destroys nothing.
    for (const node of leaving) if (!members.includes(node)) await leave(node);
    for (const node of members) await join(node, members);
    const added = wanted.find((node) => !members.includes(node));
    if (added !== undefined) {
      await this.act('addMember', { node: added, via });
      await join(added, [...members, added]);
      return false;
    }
    const removed = members.find((node) => !wanted.includes(node));
    if (removed !== undefined) await leave(removed, () => this.act('removeMember', { node: removed, via }));
    return removed === undefined;
  }

  async #membersAt(asked: NodeId): Promise<{ members: readonly NodeId[]; via: NodeId }> {
    const { answer, via } = await this.#call(asked, 'members', {});
    const listed = at(answer.body, 'members');
    const members = (Array.isArray(listed) ? listed : []).map((one) =>
      this.#context.nodes.find((node) => [node, ...Object.values(this.#addressesOf({ node, via }))].includes(one)),
    );
    if (members.includes(via) && members.every((node) => node !== undefined)) return { members, via };
    throw unexplained(answer, 'the field members must list names or addresses of nodes, also of the one that answers');
  }

  /** By port, as the placeholders of `via` name them. */
  #addressesOf({ node, via }: Route): { readonly [port: string]: string } {
    const context = this.#context;
    const isDirect = this.#definition.sharesAddresses === true || node === via;
    const addressAt = (port: number) =>
      hostAndPort(isDirect ? context.listen(node, port) : context.route(via, node, port));
    return Object.fromEntries(portsOf(this.#definition).map(([name, port]) => [name, addressAt(port)]));
  }

  async #call(node: NodeId, f: string, value: Json) {
    const { timeoutMs } = this.#context;
    const routes = routesToWrapper(this.#context, this.#wrapper);
    const sender = new HttpSender(routes, node, { definition: this.#definition, timeoutMs });
    const answer = await callWrapper(sender, this.#wrapper, { node, workload: 'operator', f, value, timeoutMs });
    return { answer, via: sender.answeredBy };
  }
}
