/**
 * Special cases for turning an error's hint into a corrected command.
 *
 * When a command fails, its hint often suggests another command line. By default, repair-hint.ts adds the arguments
 * that the user typed to each suggestion of the same command, so that it can be offered as a button. That isn't always
 * right. For example, if a command can't be scheduled, the suggestion must drop `at:`. This file lists those
 * exceptions, which apply in both languages.
 */

export interface HintRule {
  /** Typed arguments to leave out of the suggestion. */
  removes?: readonly string[]
  /** Typed arguments to keep even though the hint has a placeholder for them. */
  keeps?: readonly string[]
  /** A different command that replaces the failed one. It receives those typed arguments that it also has. */
  replacement?: string
  /**
   * Set if the suggestion is a preparatory step. It gets none of the typed arguments, even if it uses the same command.
   */
  isEarlierStep?: true
  /**
   * Stops the button from running the command immediately. Use `form` if its values are only examples, and
   * `confirmation` if it changes more than the line mentions.
   */
  opens?: 'form' | 'confirmation'
  /** The error's value that lists the words that the user may have meant by `given`. See corrections.ts. */
  similarWordsIn?: string
  /** Like `similarWordsIn`, for a value that lists all valid words. */
  validWordsIn?: string
}

const withoutTime: HintRule = { removes: ['at'] }
const didYouMean: HintRule = { similarWordsIn: 'near' }
const asCopy: HintRule = { removes: ['overwrite'] }

/**
 * The rules by error code. A key such as `vm rollback:not-of-day` only applies to that command, and takes precedence.
 */
export const hintRules: Readonly<Record<string, HintRule>> = {
  // A mistyped word.
  'access-role': { validWordsIn: 'roles' },
  'access-who': { validWordsIn: 'near' },
  'access-wish': { validWordsIn: 'wishes' },
  'ambiguous-guest': { similarWordsIn: 'vmids' },
  'bad-argument': { validWordsIn: 'options' },
  'blueprint-unknown': { validWordsIn: 'files' },
  'guest-names-unknown-near': didYouMean,
  'no-storage-near': didYouMean,
  'no-such-image-near': didYouMean,
  'no-such-iso-near': didYouMean,
  'no-such-node': { validWordsIn: 'nodes' },
  'no-such-subject': { validWordsIn: 'names' },
  'no-volume-near': didYouMean,
  'not-for-backups': { validWordsIn: 'storages' },
  'unknown-argument-near': didYouMean,
  'unknown-bridge': { validWordsIn: 'bridges' },
  'unknown-cluster': { validWordsIn: 'clusters' },
  'unknown-content': { validWordsIn: 'contents' },
  'unknown-guest-near': didYouMean,
  'unknown-node': { validWordsIn: 'nodes' },
  'unknown-person-near': { similarWordsIn: 'names' },
  'unknown-realm': { validWordsIn: 'realms' },
  'unknown-storage': { validWordsIn: 'storages' },
  'unknown-template': { validWordsIn: 'templates' },

  // The hint's value is only an example.
  'bad-path': { opens: 'form' },
  'gateway-without-address': { opens: 'form' },
  'nothing-given': { opens: 'form' },
  'outside-pools': { opens: 'confirmation' },

  // The command can't be scheduled, so offer to run it now.
  'at-acts-at-once': withoutTime,
  'at-needs-person': withoutTime,
  'at-nothing-to-do': withoutTime,
  'at-only-answers': withoutTime,
  'at-planned-once': withoutTime,

  // Restoring backups and rolling back snapshots.
  'backup-elsewhere': { removes: ['overwrite', 'node'] },
  'no-backup-of-day': { removes: ['day'] },
  'no-snapshot-of-day': { removes: ['day'] },
  'not-of-day': { removes: ['day', 'backup'] },
  'vm rollback:not-of-day': { removes: ['day', 'name'] },
  'not-the-original': asCopy,
  'overwrite-with-other-guest': asCopy,

  'guest-protected': { isEarlierStep: true },
  // Creating, cloning and snapshotting guests.
  'vm create:no-cloud-init': { keeps: ['name'], opens: 'confirmation' },
  'no-import': { keeps: ['name'] },
  'no-shared-snapshot-storage': { replacement: 'backup run' },
  'not-a-vm-template': { replacement: 'vm clone' },
  'snapshots-unsupported': { replacement: 'backup run' },

  // The target is too small, so let the user choose another.
  'migrate-threads': { removes: ['node'] },

  // High availability.
  'ha-already': { replacement: 'ha set' },
  'ha-error-first': { isEarlierStep: true },
  'ha-is-blocked': { isEarlierStep: true },
  'ha-no-failback': { opens: 'confirmation' },
  'ha set:ha-not-under': { replacement: 'ha add' },
  'ha-no-nodes': { opens: 'form' },
  'ha-two-preferences': { opens: 'confirmation' },
  'ha-unknown-node': { opens: 'confirmation' },

  // Joining, installing and inspecting nodes.
  'fingerprint-of-listed-host': { removes: ['fingerprint'] },
  'install-missing': { opens: 'form' },
  'install-setting': { opens: 'form' },
  'join-certificate-changed': { removes: ['fingerprint'] },
  'join-name-reserved': { removes: ['fingerprint'] },
  'log-no-answer': { removes: ['boot'] },
  'log-since-and-boot': { removes: ['since'] },
  'network-which': { opens: 'form' },

  // Storages that are based on another storage.
  'is-base': { isEarlierStep: true },
  'no-such-base': { isEarlierStep: true },

  // The team and its on-call settings.
  'bad-handoff': { opens: 'form' },
  'last-admin': { isEarlierStep: true },
  'no-roles': { isEarlierStep: true },
  'node-and-guest': { removes: ['node'] },
  'reset-alone': { removes: ['people', 'handoff'] },
}

export const findHintRule = (file: string, code: string): HintRule =>
  hintRules[`${file}:${code}`] ?? hintRules[code] ?? {}
