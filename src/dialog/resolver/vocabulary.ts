/**
 * The words of one language by the term that they stand for. Each value lists words and expressions, separated by commas and
 * without accents or apostrophes. Both languages use the same terms, so a phrase of one language also serves the other.
 */
export interface Vocabulary {
  /** Words that say nothing about the command. They tell the language of a line. */
  fillers: string
  /** Words that tell what kind of sentence it is. They are taken as they stand, and never corrected. */
  grammar: Readonly<Partial<Record<GrammarTerm, string>>>
  /** Verbs that can order a change, in the infinitive. In `turn … off`, a name may stand at the dots. */
  actions: Readonly<Record<string, string>>
  /** All other words. They come before the forms of `actions`: `stopped` is a state. */
  words: Readonly<Record<string, string>>
  /** The forms of an infinitive. */
  conjugate(infinitive: string): VerbForms
}

export interface VerbForms {
  /** These can be an order. */
  imperative: string[]
  /** These tell what happens, so they order nothing. */
  present: string[]
  past: string[]
}

export type GrammarTerm =
  /** A negation. */
  | 'not'
  /** A condition or a doubt. */
  | 'if'
  /** A time in the future. */
  | 'later'
  /** A time in the past, or an auxiliary verb of the past. */
  | 'past'
  /** Asks how to do what follows. */
  | 'howto'
  /** What follows is a request, also in the form of a question. */
  | 'please'
  /** Like `please`, and it may ask for a new thing. */
  | 'need'
  /** Begins a question at the start of a clause. Elsewhere, what follows is a statement. */
  | 'be'
  /** What follows is a statement. */
  | 'subject'
  /** Begins a clause that gives a reason. */
  | 'because'
  /** A new name may follow. */
  | 'called'
  | 'to'
  | 'and'
  | 'what'
  | 'whatis'
  | 'howmany'
  | 'where'
  | 'when'
  | 'who'
  | 'why'
