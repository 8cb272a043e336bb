/** `harness doctor`: checks what works on this machine, and names what to install for the rest. */
import type { Json } from '../../core/json.ts';
import { ENVIRONMENT_OPTIONS } from '../../environments/options.ts';
import type { Command } from '../command.ts';
import { CONFIG_FLAGS, OUTPUT_FLAGS } from '../command.ts';
import { diagnosisReport } from '../diagnosis.ts';
import { environmentFlags, environmentOptionsFrom } from '../environment-flags.ts';
import { EXIT } from '../io.ts';

const { hosts, sshConfig, sshSudo, sshSetClocks } = ENVIRONMENT_OPTIONS;

export const doctor: Command = {
  name: 'doctor',
  summary: 'Check which environments work on this machine, and what is missing for the others',
  flags: {
    ...environmentFlags({ group: 'Hosts:' }, [hosts, sshConfig, sshSudo, sshSetClocks]),
    ...CONFIG_FLAGS,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['', 'Check this machine'],
    ['--hosts db1,db2,db3', 'Also check these machines, and which faults they can have'],
  ],
  async run({ values }, session) {
    // Imported here, because the module starts programs. Other commands should not wait for that.
    const { diagnose } = await import('../diagnosis.ts');
    const diagnosis = await diagnose(environmentOptionsFrom(values));
    session.print(diagnosisReport(diagnosis, session));
    session.printJson(diagnosis as unknown as Json);
    return diagnosis.ok ? EXIT.valid : EXIT.invalid;
  },
};
