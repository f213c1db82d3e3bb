/** Builds the Spanish version of a table of error messages, and checks it against the English table at compile time. */
import type { ErrorText } from './errors.ts'
import type { Matching, Translation } from './placeholders.ts'

/**
 * The type that a Spanish error table must match. An entry that is a plain string translates only the message (`says`).
 * That is enough when the hint is a command, which is the same in both languages.
 */
type MatchingErrors<En extends Readonly<Record<string, ErrorText>>, Es> = {
  readonly [Code in keyof En]: Es[Code & keyof Es] extends string
    ? Matching<En[Code]['says'], Es[Code & keyof Es]>
    : Matching<En[Code], Es[Code & keyof Es]>
} & { readonly [Code in Exclude<keyof Es, keyof En>]: never }

/**
 * Returns the Spanish error table, using the English hint for entries that are plain strings. As with
 * `defineTranslation`, the compiler requires the same error codes and placeholders as in the English table.
 */
export function translateErrors<const En extends Readonly<Record<string, ErrorText>>, const Es extends object>(
  en: En,
  es: Es & NoInfer<MatchingErrors<En, Es>>,
): Translation<En> {
  const entries = Object.entries<string | ErrorText>(es).map(([code, text]) => [
    code,
    typeof text === 'string' ? { says: text, hint: en[code]!.hint } : text,
  ])
  return Object.fromEntries(entries)
}
