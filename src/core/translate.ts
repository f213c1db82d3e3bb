import type { ErrorText } from './errors.ts'
import type { Matching, Translation } from './placeholders.ts'

/** A plain text translates only `says`. Its next step is a command, which is the same in both languages. */
type MatchingErrors<En extends Readonly<Record<string, ErrorText>>, Es> = {
  readonly [Code in keyof En]: Es[Code & keyof Es] extends string
    ? Matching<En[Code]['says'], Es[Code & keyof Es]>
    : Matching<En[Code], Es[Code & keyof Es]>
} & { readonly [Code in Exclude<keyof Es, keyof En>]: never }

/** Gives a table of errors in Spanish. Like `defineTranslation`, it demands the codes and placeholders of the English one. */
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
