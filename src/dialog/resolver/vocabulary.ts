/**
 * The words of one language by the term that they stand for. Each value lists words and expressions, separated by commas and
 * without accents or apostrophes. Both languages use the same terms, so a phrase of one language also serves the other.
 */
export interface Vocabulary {
  /** Words that say nothing about the command. They tell the language of a line. */
  fillers: string
  /** Words that tell what kind of sentence it is. They are taken as they stand, and never corrected. */
  grammar: Readonly<Record<string, string>>
  /** Words that a rule tells apart from the others of their term. Each list stands on one line. */
  classes: Readonly<Record<string, string>>
  /** Verbs that can order a change, in the infinitive. In `turn … off`, a name may stand at the dots. */
  actions: Readonly<Record<string, string>>
  /** All other words. They come before the forms of `actions`: `stopped` is a state. */
  words: Readonly<Record<string, string>>
  conjugate(infinitive: string): VerbForms
}

export interface VerbForms {
  /** These can be an order. */
  imperative: string[]
  /** These tell what happens, so they order nothing. */
  present: string[]
  past: string[]
}
