/** The choices for the form that starts a test: targets, environments, nemeses and the default values of flags. */

import { nemeses } from '../../nemesis/index.ts';
import type { NemesisFamily } from '../../nemesis/nemesis.ts';
import type { Setting } from '../../targets/settings.ts';
import { rowsIn, valueText } from '../core/options.ts';
import { targetNamed, targets, workloadNames } from '../definitions/names.ts';
import { environments } from '../environments/index.ts';
import { DEFAULTS, defaultEnvironment } from '../plan/plan.ts';
import type { NamedOption, SettingOption, StartOptions, TargetOption } from './api.ts';

/** `targetFile`: the file of a user's target, which is offered in addition to the built-in ones. */
export function startOptions(targetFile?: string): StartOptions {
  // An empty field leaves the default to the chosen target.
  const hasOwnRecovery = targetFile !== undefined && targetNamed(targetFile).recoverySeconds !== undefined;
  const fields = rowsIn('form').map(({ flag, field, kind, label, describe, fallback = '' }) => ({
    name: flag,
    summary: label ?? describe,
    fallback: field === 'recoverySeconds' && hasOwnRecovery ? '' : valueText(fallback),
    isSwitch: kind === 'switch',
    ...(kind === 'on-off' && { values: ['on', 'off'] }),
  }));
  const typed = fields.filter(({ isSwitch, fallback }) => !isSwitch && fallback !== '');
  return {
    targets: [...(targetFile === undefined ? [] : [targetFile]), ...Object.keys(targets)].map(targetOption),
    environments: Object.entries(environments).map(([name, { summary }]) => ({ name, summary })),
    nemeses: [
      { name: 'none', summary: 'no faults' },
      { name: 'all', summary: 'the faults that the target promises to survive, one after another' },
      ...Object.entries<NemesisFamily>(nemeses).flatMap(([name, { summary, shapes }]): NamedOption[] => [
        { name, summary },
        ...Object.entries(shapes).map(([shape, about]) => ({ name: `${name}:${shape}`, summary: about })),
      ]),
    ],
    defaults: { nemesis: DEFAULTS.nemesis, ...Object.fromEntries(typed.map(({ name, fallback }) => [name, fallback])) },
    fields,
  };
}

function targetOption(name: string): TargetOption {
  const target = targetNamed(name);
  const { summary, bugs, settings = {} } = target;
  return {
    name,
    summary,
    workloads: workloadNames(target),
    env: defaultEnvironment(target),
    bugs: bugs.map((bug) => ({ name: bug.name, summary: bug.rule })),
    settings: Object.entries(settings).map(settingOption),
  };
}

function settingOption([name, setting]: readonly [string, Setting]): SettingOption {
  const { describe: summary, fallback } = setting;
  return {
    name,
    summary,
    fallback: String(fallback),
    ...(setting.kind === 'choice' ? { values: setting.values } : {}),
  };
}
