import type { Sentence } from './errors.ts'
import type { Same } from './language.ts'

/** The errors in a second language. For most of them a text is enough: the next step is the same command. */
export const translateErrors = <E extends Readonly<Record<string, Sentence>>>(
  errors: E,
  texts: { readonly [Code in keyof E]: string | Sentence },
): Same<E> =>
  Object.fromEntries(
    Object.entries(texts).map(([code, text]: [string, string | Sentence]) => [
      code,
      typeof text === 'string' ? { says: text, hint: errors[code]!.hint } : text,
    ]),
  ) as Same<E>
