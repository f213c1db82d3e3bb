/**
 * Types that read the placeholders of a text, so that `tsc` finds a missing value or a wrong translation.
 *
 * A text is a template such as `'Start {guest} on {node}'`. Only the compiler runs this file: it parses the template's literal
 * type, here to `'guest' | 'node'`. That needs the literal, so a table of texts is declared `as const` or with `defineTexts`.
 */

/** Never exists at run time. */
declare const placeholders: unique symbol

/** A text in any language that has the placeholders `Name`. The property is optional, so this is still a plain string. */
export type Template<Name extends string> = string & { readonly [placeholders]?: Name }

/** The names in braces. For a union of texts it gives those of all, because the values must fit whichever is chosen. */
export type Placeholders<Text> = Text extends string
  ? typeof placeholders extends keyof Text
    ? Extract<Text[typeof placeholders], string>
    : ParsePlaceholders<Text>
  : never

type ParsePlaceholders<Text, Found = never> = Text extends `${string}{${infer Inside}}${infer Rest}`
  ? ParsePlaceholders<Rest, Found | AsName<Inside>>
  : Extract<Found, string>

/** Braces around anything but a word, as in a line of JSON or of a shell, are no placeholder. */
type AsName<Inside> = Inside extends `${string}{${infer Innermost}`
  ? AsName<Innermost>
  : Inside extends '' | `${string}${' ' | '"' | ',' | '.' | ':' | '-' | '|' | '$' | '…'}${string}`
    ? never
    : Inside

/** Gives the members of a union of texts that are only known to be strings. Their placeholders cannot be checked. */
export type Unchecked<Text> = Text extends string
  ? typeof placeholders extends keyof Text
    ? never
    : string extends Text
      ? Text
      : never
  : never

/** Values whose names are not checked. A placeholder whose value is undefined stays visible. */
export type Values = Readonly<Record<string, string | number | undefined>>

/** A value for each name. Others are allowed, so that one object can serve several texts. */
export type ValuesOf<Name extends string> = { readonly [Key in Name]: string | number } & Values

/** The arguments that follow a text: its values, which may be left out if it has no placeholder. */
export type ValueArguments<Text> = [Unchecked<Text>] extends [never]
  ? [Placeholders<Text>] extends [never]
    ? [values?: Values]
    : [values: ValuesOf<Placeholders<Text>>]
  : [values: { error: 'The text has no literal type: declare its table with defineTexts, or as const' }]

/** A table of texts in any language: it has the keys of the English table `En`, and each text has the same placeholders. */
export type Translation<En> = En extends string
  ? [Unchecked<En>] extends [never]
    ? Template<Placeholders<En>>
    : string
  : En extends readonly string[]
    ? readonly Translation<En[number]>[]
    : En extends (...args: never[]) => unknown
      ? En
      : { readonly [Key in keyof En]: Translation<En[Key]> }

/** What the Spanish table `Es` must be assignable to. A text with other placeholders meets a type that names the right ones. */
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
        : { readonly [Key in keyof En]: Matching<En[Key], Es[Key & keyof Es]> } & {
            readonly [Key in Exclude<keyof Es, keyof En>]: never
          }

type HasSamePlaceholders<En, Es> = [Placeholders<En>, Placeholders<Es>] extends [Placeholders<Es>, Placeholders<En>]
  ? true
  : false
