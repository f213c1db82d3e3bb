/**
 * Utility types that extract the placeholders from a text template, so that `tsc` reports a missing value or a
 * mismatched translation.
 *
 * For example, the template `'Start {guest} on {node}'` has the placeholders `'guest' | 'node'`. This only works on
 * literal types, so a table of texts must be declared `as const` or with `defineTexts`. The file has no runtime code.
 */

/** The key of the brand on `Template`. It only exists at compile time. */
declare const placeholders: unique symbol

/**
 * A text in any language, branded with the names of its placeholders. The brand is optional, so a plain string is
 * assignable to this type.
 */
export type Template<Name extends string> = string & { readonly [placeholders]?: Name }

/**
 * The names of the placeholders in `Text`. For a union of texts this includes the names from every member, because the
 * values must work for whichever text is chosen.
 */
export type Placeholders<Text> = Text extends string
  ? typeof placeholders extends keyof Text
    ? Extract<Text[typeof placeholders], string>
    : ParsePlaceholders<Text>
  : never

/** Scans a string literal type from left to right, collecting each `{name}` in `Found`. */
type ParsePlaceholders<Text, Found = never> = Text extends `${string}{${infer Inside}}${infer Rest}`
  ? ParsePlaceholders<Rest, Found | PlaceholderName<Inside>>
  : Extract<Found, string>

/**
 * The placeholder name for the text inside a pair of braces, or `never` if that text isn't a single word. This ignores
 * the braces in JSON and shell commands.
 */
type PlaceholderName<Inside> = Inside extends `${string}{${infer Innermost}`
  ? PlaceholderName<Innermost>
  : Inside extends '' | `${string}${' ' | '"' | ',' | '.' | ':' | '-' | '|' | '$' | '…'}${string}`
    ? never
    : Inside

/** The members of a union of texts that are typed as plain `string`, so that their placeholders can't be checked. */
export type Unchecked<Text> = Text extends string
  ? typeof placeholders extends keyof Text
    ? never
    : string extends Text
      ? Text
      : never
  : never

/** Placeholder values whose names aren't type-checked. A placeholder whose value is `undefined` is left in the text. */
export type Values = Readonly<Record<string, string | number | undefined>>

/**
 * Placeholder values that include every name in `Name`. Extra values are allowed, so that one object can be used for
 * several texts.
 */
export type ValuesOf<Name extends string> = { readonly [Key in Name]: string | number } & Values

/**
 * The rest parameters for a function that fills in `Text`. The `values` argument is optional if the text has no
 * placeholders. If the text isn't a literal type, the call fails to compile with the message below.
 */
export type ValueArguments<Text> = [Unchecked<Text>] extends [never]
  ? [Placeholders<Text>] extends [never]
    ? [values?: Values]
    : [values: ValuesOf<Placeholders<Text>>]
  : [values: { error: 'The text has no literal type: declare its table with defineTexts, or as const' }]

/**
 * A table of texts in any language. It has the same keys as the English table `En`, and each text has the same
 * placeholders as its English version.
 */
export type Translation<En> = En extends string
  ? [Unchecked<En>] extends [never]
    ? Template<Placeholders<En>>
    : string
  : En extends readonly string[]
    ? readonly Translation<En[number]>[]
    : En extends (...args: never[]) => unknown
      ? En
      : { readonly [Key in keyof En]: Translation<En[Key]> }

/**
 * The type that the Spanish table `Es` must be assignable to in order to match the English table `En`. A text with
 * different placeholders causes a compile error that lists the expected ones.
 *
 * The branches handle, in order: a text, a list of texts, a function, a record with arbitrary keys (not checked), an
 * error whose Spanish version is a plain string, and a nested table. The brackets in `[En] extends […]` stop TypeScript
 * from checking each member of a union separately.
 */
export type Matching<En, Es> = [En] extends [string]
  ? HasSamePlaceholders<En, Es> extends true
    ? string
    : { error: 'The placeholders differ from the English text'; expected: Placeholders<En> }
  : [En] extends [readonly string[]]
    ? readonly Matching<En[number], Es extends readonly (infer Item)[] ? Item : never>[]
    : [En] extends [(...args: never[]) => unknown]
      ? En
      : string extends keyof En
        ? En
        : [En, Es] extends [ErrorWithoutButton<infer Says>, string]
          ? Matching<Says, Es>
          : MatchingTable<En, Es>

/** An English error whose Spanish version may be a plain string. A button's label always needs a translation. */
type ErrorWithoutButton<Says> = { says: Says; hint: string; button?: never }

/** Requires a matching text for each key of `En`, and forbids any other key. */
type MatchingTable<En, Es> = { readonly [Key in keyof En]: Matching<En[Key], Es[Key & keyof Es]> } & {
  readonly [Key in Exclude<keyof Es, keyof En>]: never
}

type HasSamePlaceholders<En, Es> = [Placeholders<En>, Placeholders<Es>] extends [Placeholders<Es>, Placeholders<En>]
  ? true
  : false
