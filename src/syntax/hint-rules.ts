/**
 * Lists the refusals whose hint needs more than the general rule of repair-hint.ts, which adds the typed arguments to
 * each suggested line of the refused command. The rules hold in both languages.
 */

export interface HintRule {
  /** Typed arguments that the correction removes. */
  removes?: readonly string[]
  /** Typed arguments that stay, although the hint has a placeholder for them. */
  keeps?: readonly string[]
  /** Another command that takes the place of the refused one. It gets the typed arguments that it has too. */
  replacement?: string
  /** The suggested line is a step before the refused one, so it gets no arguments although it has the same command. */
  isEarlierStep?: true
  /**
   * Keeps the button from running at once. `form` is for a line whose values are only examples, and `confirmation` for
   * one that changes more than it names.
   */
  opens?: 'form' | 'confirmation'
}

const withoutTime: HintRule = { removes: ['at'] }
const asCopy: HintRule = { removes: ['overwrite'] }

/** The keys are error codes. A rule for only one command has that command before the code. */
export const hintRules: Readonly<Record<string, HintRule>> = {
  'at-acts-at-once': withoutTime,
  'at-needs-person': withoutTime,
  'at-nothing-to-do': withoutTime,
  'at-only-answers': withoutTime,
  'at-planned-once': withoutTime,

  'backup-elsewhere': { removes: ['overwrite', 'node'] },
  'no-backup-of-day': { removes: ['day'] },
  'no-snapshot-of-day': { removes: ['day'] },
  'not-of-day': { removes: ['day', 'backup'] },
  'vm rollback:not-of-day': { removes: ['day', 'name'] },
  'not-the-original': asCopy,
  'overwrite-with-other-guest': asCopy,

  'guest-protected': { isEarlierStep: true },
  'vm create:no-cloud-init': { keeps: ['name'], opens: 'confirmation' },
  'no-import': { keeps: ['name'] },
  'no-shared-snapshot-storage': { replacement: 'backup run' },
  'not-a-vm-template': { replacement: 'vm clone' },
  'snapshots-unsupported': { replacement: 'backup run' },
  'vm clone:source-is-local': { removes: ['node'] },

  'ha-already': { replacement: 'ha set' },
  'ha-bad-nodes': { opens: 'confirmation' },
  'ha-error-first': { isEarlierStep: true },
  'ha-is-blocked': { isEarlierStep: true },
  'ha-no-failback': { opens: 'confirmation' },
  'ha-no-nodes': { opens: 'form' },
  'ha-two-preferences': { opens: 'confirmation' },
  'ha-unknown-node': { opens: 'confirmation' },

  'fingerprint-of-listed-host': { removes: ['fingerprint'] },
  'install-missing': { opens: 'form' },
  'install-setting': { opens: 'form' },
  'join-certificate-changed': { removes: ['fingerprint'] },
  'join-name-reserved': { removes: ['fingerprint'] },
  'log-no-answer': { removes: ['boot'] },
  'log-since-and-boot': { removes: ['since'] },
  'network-which': { opens: 'form' },

  'is-base': { isEarlierStep: true },
  'no-such-base': { isEarlierStep: true },

  'bad-handoff': { opens: 'form' },
  'last-admin': { isEarlierStep: true },
  'no-roles': { isEarlierStep: true },
  'node-and-guest': { removes: ['node'] },
  'reset-alone': { removes: ['people', 'handoff'] },
}

export const findHintRule = (file: string, code: string): HintRule =>
  hintRules[`${file}:${code}`] ?? hintRules[code] ?? {}
