import type { ErrorText } from './errors.ts'
import type { Translation } from './language.ts'

/** The errors in a second language. For most of them a text is enough: the next step is the same command. */
export const translateErrors = <E extends Readonly<Record<string, ErrorText>>>(
  errors: E,
  texts: { readonly [Code in keyof E]: string | ErrorText },
): Translation<E> =>
  Object.fromEntries(
    Object.entries(texts).map(([code, text]: [string, string | ErrorText]) => [
      code,
      typeof text === 'string' ? { says: text, hint: errors[code]!.hint } : text,
    ]),
  ) as Translation<E>
