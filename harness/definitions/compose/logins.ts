/** The databases and users of one PostgreSQL container: those that it creates, and those that the services ask for. */
import type { DatabaseService } from '../../../targets/definition.ts';
import { isPostgresName } from '../fields/service-checks.ts';

interface Created {
  readonly user: string | undefined;
  readonly database: string | undefined;
  /** The texts of its schema files. */
  readonly schema: readonly string[];
}

export class Logins {
  readonly user: string;
  readonly #roles: ReadonlySet<string>;
  readonly #ofImage: string;
  /** That of `{{db.url}}`. If the container does not care, it is the first for which a service asks. */
  #first: string | undefined;
  readonly #asked: { readonly name: string; readonly service: string }[] = [];

  constructor({ user = 'postgres', database, schema }: Created) {
    this.user = user;
    this.#ofImage = database ?? user;
    this.#first = schema.length > 0 || (database ?? 'postgres') !== 'postgres' ? this.#ofImage : undefined;
    const created = schema.flatMap((text) => [...text.matchAll(/\bcreate\s+(?:role|user)\s+(?:"([^"]+)"|(\w+))/gi)]);
    this.#roles = new Set([
      user,
      'postgres',
      ...created.map(([, quoted, plain = '']) => quoted ?? plain.toLowerCase()),
    ]);
  }

  hasRole(name: string): boolean {
    return this.#roles.has(name);
  }

  /** Returns the database that the service gets. */
  ask(service: string, written: string): string {
    const name = isPostgresName(written) ? written : (this.#first ?? this.#ofImage);
    this.#first ??= name;
    this.#asked.push({ name, service });
    return name;
  }

  isOfUrl(user: string, database: string): boolean {
    return user === this.user && database === this.#first;
  }

  /** The fields of the built-in service, for a target with these services. */
  fieldsFor(services: readonly string[]): Pick<DatabaseService, 'user' | 'database'> {
    const asked = this.#asked.filter(({ service }) => services.includes(service)).map(({ name }) => name);
    const [first = '', ...others] = new Set([this.#first ?? this.#ofImage, ...asked]);
    const database = others.length > 0 ? [first, ...others] : first;
    return { ...(database !== 'postgres' && { database }), ...(this.user !== 'postgres' && { user: this.user }) };
  }
}
