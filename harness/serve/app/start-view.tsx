/**
 * The form that starts a test, and the list of runs that were started from this server. A link can fill in the form,
 * but only the user can submit it.
 */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useObservable } from '../../report/app/store.ts';
import type { Job, NamedOption, SettingOption, StartOptions, TargetOption } from '../api.ts';
import { reportAddress, runAddress, useAnswer, usePage, useRefusal } from './page.ts';
import { Badge, Link, Problem, progressText } from './words.tsx';

export function StartView({ query }: { readonly query: URLSearchParams }) {
  const { client } = usePage();
  const { data, problem } = useAnswer<StartOptions>('/api/options');
  const [refused, setRefused] = useRefusal();
  const start = async (options: { readonly [flag: string]: string | true }): Promise<void> => {
    setRefused(undefined);
    try {
      await client.start({ kind: 'test', options });
    } catch (error) {
      setRefused(error instanceof Error ? error.message : String(error));
    }
  };
  return (
    <>
      <section aria-labelledby="start">
        <h1 id="start">Start a run</h1>
        {problem !== undefined && <Problem>{problem}</Problem>}
        {data !== undefined && <StartForm options={data} query={query} refused={refused} start={start} />}
      </section>
      <JobList />
    </>
  );
}

/** The options by the names of their flags. Empty options are not sent, so the server uses its defaults. */
type Chosen = { readonly [flag: string]: string };

interface StartFormProps {
  readonly options: StartOptions;
  readonly query: URLSearchParams;
  /** Why the server has not started the run. */
  readonly refused: string | undefined;
  start(options: { readonly [flag: string]: string | true }): Promise<void>;
}

/** The fields that are always shown. The others are under "Load and timing". */
const MAIN = ['nodes', 'time-limit', 'seed'];

/** Marks the field whose flag the error names first, and moves there. Returns a function that removes the mark. */
function markField(form: HTMLFormElement | null, error = ''): (() => void) | undefined {
  const words = error.match(/[\w-]+/g) ?? [];
  const field = [...words.filter((word) => word.startsWith('--')).map((flag) => flag.slice(2)), ...words]
    .map((name) => form?.elements.namedItem(name))
    .find((named) => named instanceof HTMLElement);
  if (field === undefined) return undefined;
  field.closest('details')?.setAttribute('open', '');
  field.ariaInvalid = 'true';
  field.focus();
  return () => field.removeAttribute('aria-invalid');
}

function StartForm({ options, query, refused, start }: StartFormProps) {
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => markField(form.current, refused), [refused]);
  const [chosen, setChosen] = useState<Chosen>(() => Object.fromEntries(query));
  const [isSending, setSending] = useState(false);
  const { targets, fields } = options;
  const target = targets.find(({ name }) => name === chosen.target) ?? targets[0];
  if (target === undefined) return null;
  const set = (flag: string, value: string): void => setChosen({ ...chosen, [flag]: value });
  // Settings, workloads and bugs of the old target do not exist in the new one.
  const setTarget = (name: string): void => {
    const own = [...target.settings.map((setting) => setting.name), 'workload', 'bug', 'env'];
    const kept = Object.entries(chosen).filter(([flag]) => !own.includes(flag));
    setChosen({ ...Object.fromEntries(kept), target: name });
  };
  const send = async (): Promise<void> => {
    setSending(true);
    await start(flagsOf(chosen, target, fields)).finally(() => setSending(false));
  };
  const field = { chosen, set };
  return (
    <form
      class="start"
      ref={form}
      onSubmit={(event) => {
        event.preventDefault();
        void send();
      }}
    >
      <div class="grid">
        <label>
          Target
          <select name="target" value={target.name} onChange={(event) => setTarget(event.currentTarget.value)}>
            {targets.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <TargetFields target={target} options={options} {...field} />
        <OptionFields fields={fields.filter(({ name }) => MAIN.includes(name))} {...field} />
      </div>
      <TargetSummary target={target} bug={chosen.bug} />
      <Settings target={target} {...field} />
      <details>
        <summary>Load and timing</summary>
        <div class="grid">
          <OptionFields fields={fields.filter(({ name }) => !MAIN.includes(name))} {...field} />
        </div>
      </details>
      <p>
        <button type="submit" class="primary" disabled={isSending}>
          Start
        </button>
      </p>
      {refused !== undefined && <Problem>{refused}</Problem>}
    </form>
  );
}

interface FieldProps {
  readonly chosen: Chosen;
  set(flag: string, value: string): void;
}

/** The fields whose choices depend on the target. */
function TargetFields(props: FieldProps & { readonly target: TargetOption; readonly options: StartOptions }) {
  const { target, options, ...field } = props;
  const { environments, nemeses, defaults } = options;
  const bugs = target.bugs.map(({ name }) => name);
  return (
    <>
      <ChoiceField flag="workload" label="Workload" values={target.workloads} {...field} />
      <ChoiceField flag="env" label="Environment" values={homeFirst(target, environments)} {...field} />
      <NemesisField nemeses={nemeses} placeholder={defaults.nemesis ?? ''} {...field} />
      {bugs.length > 0 && <ChoiceField flag="bug" label="Planted bug" values={['', ...bugs]} {...field} />}
    </>
  );
}

function TargetSummary({ target, bug }: { readonly target: TargetOption; readonly bug: string | undefined }) {
  const selected = target.bugs.find(({ name }) => name === bug);
  return (
    <p class="muted">
      {target.summary}
      {selected !== undefined && `. ${selected.summary}`}
    </p>
  );
}

function Settings({ target, ...field }: FieldProps & { readonly target: TargetOption }) {
  if (target.settings.length === 0) return null;
  return (
    <details>
      <summary>Settings of {target.name}</summary>
      <div class="grid">
        {target.settings.map((setting) => (
          <SettingField key={`${target.name} ${setting.name}`} setting={setting} {...field} />
        ))}
      </div>
    </details>
  );
}

function SwitchField({ flag, label, chosen, set }: FieldProps & { readonly flag: string; readonly label: string }) {
  return (
    <label class="switch">
      <input
        type="checkbox"
        name={flag}
        checked={chosen[flag] === 'true'}
        onChange={(event) => set(flag, event.currentTarget.checked ? 'true' : '')}
      />{' '}
      {label}
    </label>
  );
}

function OptionFields({ fields, ...field }: FieldProps & Pick<StartOptions, 'fields'>) {
  return (
    <>
      {fields.map((one) =>
        one.isSwitch ? (
          <SwitchField key={one.name} flag={one.name} label={one.summary} {...field} />
        ) : (
          <SettingField
            key={one.name}
            setting={one.name === 'seed' ? { ...one, fallback: 'random' } : one}
            {...field}
          />
        ),
      )}
    </>
  );
}

type TextFieldProps = FieldProps & { readonly flag: string; readonly label: string; readonly placeholder: string };

function TextField({ flag, label, placeholder, chosen, set }: TextFieldProps) {
  return (
    <label>
      {label}
      <input
        name={flag}
        value={chosen[flag] ?? ''}
        placeholder={placeholder}
        autocomplete="off"
        onInput={(event) => set(flag, event.currentTarget.value)}
      />
    </label>
  );
}

/** The first value is the default. */
function ChoiceField(
  props: FieldProps & { readonly flag: string; readonly label: string; readonly values: readonly string[] },
) {
  const { flag, label, values, chosen, set } = props;
  return (
    <label>
      {label}
      <select name={flag} value={chosen[flag] ?? values[0]} onChange={(event) => set(flag, event.currentTarget.value)}>
        {values.map((value) => (
          <option key={value} value={value}>
            {value === '' ? 'none' : value}
          </option>
        ))}
      </select>
    </label>
  );
}

function NemesisField(props: FieldProps & { readonly nemeses: readonly NamedOption[]; readonly placeholder: string }) {
  const { nemeses, placeholder, chosen, set } = props;
  const list = useId();
  return (
    <>
      <label>
        Nemesis
        <input
          name="nemesis"
          list={list}
          value={chosen.nemesis ?? ''}
          placeholder={`${placeholder}; or partition,kill`}
          autocomplete="off"
          onInput={(event) => set('nemesis', event.currentTarget.value)}
        />
      </label>
      <datalist id={list}>
        {nemeses.map(({ name, summary }) => (
          <option key={name} value={name}>
            {summary}
          </option>
        ))}
      </datalist>
    </>
  );
}

function SettingField({ setting, ...field }: FieldProps & { readonly setting: SettingOption }) {
  const { name, summary, fallback, values } = setting;
  const label = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}`;
  if (values === undefined) return <TextField flag={name} label={label} placeholder={fallback} {...field} />;
  const ordered = [fallback, ...values.filter((value) => value !== fallback)];
  return <ChoiceField flag={name} label={label} values={ordered} {...field} />;
}

function homeFirst({ env }: TargetOption, environments: readonly NamedOption[]): readonly string[] {
  const names = environments.map(({ name }) => name);
  return [env, ...names.filter((name) => name !== env)];
}

/** The environment is always sent, because the default of a target can differ from the default of the command line. */
function flagsOf(
  chosen: Chosen,
  target: TargetOption,
  fields: StartOptions['fields'],
): { readonly [flag: string]: string | true } {
  const given = Object.entries(chosen).flatMap(([flag, text]): [string, string | true][] => {
    if (fields.some(({ name, isSwitch }) => isSwitch && name === flag)) return text === 'true' ? [[flag, true]] : [];
    return text.trim() === '' ? [] : [[flag, text.trim()]];
  });
  return { target: target.name, env: target.env, ...Object.fromEntries(given) };
}

function JobList() {
  const { live } = usePage();
  const jobs = useObservable(live.jobs);
  return (
    <section aria-labelledby="started">
      <h2 id="started">Started runs</h2>
      {jobs.length === 0 ? (
        <p class="empty">No run has been started from this page yet.</p>
      ) : (
        <ul class="jobs">
          {jobs.map((job) => (
            <JobItem key={job.id} job={job} />
          ))}
        </ul>
      )}
    </section>
  );
}

function JobItem({ job }: { readonly job: Job }) {
  const { verdict, run, isInterrupted, isIdentical, problem, command, testText } = job;
  return (
    <li>
      <div role="status">
        <strong>{stateText(job)}</strong> {verdict !== undefined && <Badge verdict={verdict} />}{' '}
        {isInterrupted && <span class="muted">stopped early; only this part was judged </span>}
        {isIdentical !== undefined && <span>{isIdentical ? 'identical history' : 'different history'} </span>}
      </div>
      <code>{command}</code>
      <Progress job={job} />
      {testText !== undefined && <p>{testText}</p>}
      {run !== undefined && (
        <p>
          <Link to={runAddress(run)}>Show the run</Link>{' '}
          <a href={reportAddress(run)} target="_blank" rel="noreferrer">
            Open the report
          </a>
        </p>
      )}
      {problem !== undefined && <pre class="problem">{problem}</pre>}
      <Cancel job={job} />
    </li>
  );
}

function Progress({ job: { state, progress } }: { readonly job: Job }) {
  if (state !== 'running') return null;
  if (progress === undefined) return <p class="muted">The run is starting.</p>;
  return (
    <div class="progress">
      <progress value={progress.done} aria-label="Progress of the test" />
      <span>{progressText(progress)}</span>
    </div>
  );
}

function Cancel({ job: { id, state, isCancelling } }: { readonly job: Job }) {
  const { client } = usePage();
  const [problem, setProblem] = useRefusal();
  if (state !== 'queued' && state !== 'running') return null;
  const cancel = (): void => {
    client.cancel(id).catch((error: unknown) => setProblem(error instanceof Error ? error.message : String(error)));
  };
  return (
    <div class="toolbar">
      <button type="button" onClick={cancel}>
        {isCancelling ? 'Kill it now' : 'Cancel'}
      </button>
      {problem !== undefined && <Problem>{problem}</Problem>}
    </div>
  );
}

function stateText({ kind, state, isCancelling }: Job): string {
  const what = kind === 'replay' ? 'The replay' : 'The test';
  if (state === 'queued') return `${what} is waiting.`;
  if (state === 'running') return isCancelling ? `${what} is stopping.` : `${what} is running.`;
  if (state === 'cancelled') return `${what} was cancelled.`;
  return state === 'failed' ? `${what} failed to run.` : `${what} has finished.`;
}
