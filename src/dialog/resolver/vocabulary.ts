/**
 * The format of one language's word lists for the natural-language resolver.
 *
 * Each key is a term (one meaning), and its value is a comma-separated list of words and expressions without accents or
 * apostrophes, such as `reboot: 'reboot, restart, bounce'`. Both languages use the same terms, so a command's phrase in
 * one language also works in the other.
 */
export interface Vocabulary {
  /** Words that say nothing about the command, but help to detect the message's language. */
  fillers: string
  /**
   * Words that determine the kind of sentence, such as a question or a negation. Typos are never corrected to these.
   */
  grammar: Readonly<Record<string, string>>
  /**
   * Groups of words that a rule needs to distinguish from others with the same term. Each list must be on a single
   * line.
   */
  classes: Readonly<Record<string, string>>
  /** Verbs that can request a change, in the infinitive. In `turn … off`, a name may appear in place of the dots. */
  actions: Readonly<Record<string, string>>
  /**
   * All other words. They take precedence over the conjugated `actions`, so `stopped` is a state and not a past tense.
   */
  words: Readonly<Record<string, string>>
  conjugate(infinitive: string): VerbForms
}

export interface VerbForms {
  /** The forms that can give an instruction. */
  imperative: string[]
  /** The forms that describe what is happening, and aren't instructions on their own. */
  present: string[]
  past: string[]
}
