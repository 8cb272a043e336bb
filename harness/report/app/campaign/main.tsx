/** The page of a campaign: the verdict, one line for each finding that opens to its details, and what was tested. */
import { render } from 'preact';
import '../style.css';
import './campaign.css';
import { shellWord } from '../../../core/wording.ts';
import { CAMPAIGN_ELEMENT, type CampaignPage, type PageFinding, type Rows } from '../../campaign/page-data.ts';
import { Command, ListLink, SchemeButton } from '../parts.tsx';
import { schemeOfPage } from '../theme.ts';

function Campaign({ word, tone, title, about, warnings, groups, tested, untested }: CampaignPage) {
  const isSingle = groups.flatMap(({ findings }) => findings).length === 1;
  return (
    <>
      <header>
        <ListLink />
        <div class="title">
          <h1>
            <span class={`verdict ${tone}`}>{word}</span> {title}
          </h1>
          <SchemeButton scheme={schemeOfPage()} />
        </div>
        <p class="muted">{about}</p>
        {warnings.map((warning) => (
          <p key={warning} class="warning">
            {warning}
          </p>
        ))}
      </header>
      <main>
        {groups.length === 0 && (
          <section>
            <h2>Bugs</h2>
            <p class="empty">No run failed.</p>
          </section>
        )}
        {groups.map(({ title, findings }) => (
          <section key={title}>
            <h2>{title}</h2>
            {findings.map((finding, at) => (
              <Finding key={at} finding={finding} isOpen={isSingle} />
            ))}
          </section>
        ))}
        <section>
          <h2>What was tested</h2>
          <Facts rows={tested} />
        </section>
        <section>
          <h2>What was not tested</h2>
          <Facts rows={untested} />
          <p class="muted">
            A campaign tries only the workloads and faults of its plan, and a sample of their timings.
          </p>
        </section>
      </main>
    </>
  );
}

function Finding({ finding, isOpen }: { readonly finding: PageFinding; readonly isOpen: boolean }) {
  const { name, state, tone, times, headline, report, regression } = finding;
  return (
    <div class="finding">
      <details open={isOpen}>
        <summary>
          <span>
            <span class={`verdict ${tone}`}>{state}</span>
          </span>
          <span class="number">{times}</span>
          <span class="headline">
            {headline} <code class="muted">{name}</code>
          </span>
        </summary>
        <Details {...finding} />
      </details>
      <div class="links">
        {report !== null && (
          <a href={report} aria-label={`Report of ${name}`}>
            Report
          </a>
        )}
        {regression !== null && (
          <a href={regression.href} aria-label={`Regression file of ${name}`}>
            Regression file
          </a>
        )}
      </div>
    </div>
  );
}

function Details({ name, facts, cause, commands, regression, otherRuns }: PageFinding) {
  return (
    <div class="details">
      <Facts rows={facts} />
      {cause !== null && (
        <>
          <h3>Why it happened</h3>
          <p>{cause.sentence}</p>
          <ol>
            {cause.steps.map((step, at) => (
              <li key={at}>{step}</li>
            ))}
          </ol>
          <pre>{cause.more.join('\n')}</pre>
        </>
      )}
      <dl class="fields">
        {commands.map(([label, line]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>
              <Command line={withPresentPath(line, regression)} what={`${label} ${name}`} />
            </dd>
          </div>
        ))}
      </dl>
      {otherRuns !== null && (
        <details class="others">
          <summary>{otherRuns.title}</summary>
          <Facts rows={otherRuns.rows} isCode />
        </details>
      )}
    </div>
  );
}

/** In a downloaded artifact, a command must name the file on this machine, and not on that of the CI job. */
function withPresentPath(line: string, file: PageFinding['regression']): string {
  if (file === null) return line;
  const { href, pathname } = new URL(file.href, location.href);
  // A browser on Windows has other paths than the shell in WSL.
  if (!/^file:\/\/\/(?!\w:)/.test(href)) return line;
  const path = pathname.replaceAll(/(?:%[\da-f]{2})+/gi, decodeURIComponent);
  return line.replaceAll(` ${shellWord(file.path)}`, () => ` ${shellWord(path)}`);
}

function Facts({ rows, isCode = false }: { readonly rows: Rows; readonly isCode?: boolean }) {
  return (
    <dl class="fields">
      {rows.map(([label, text], at) => (
        <div key={at}>
          <dt>{label}</dt>
          <dd>{isCode ? <code>{text}</code> : text}</dd>
        </div>
      ))}
    </dl>
  );
}

const root = document.getElementById('page');
if (root !== null) {
  const page: CampaignPage = JSON.parse(document.getElementById(CAMPAIGN_ELEMENT)?.textContent ?? '');
  document.title = `${page.word}: ${page.title}`;
  root.textContent = '';
  render(<Campaign {...page} />, root);
  root.dataset.ready = 'true';
}
