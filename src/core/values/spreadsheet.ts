/**
 * Prevents a spreadsheet from evaluating a CSV cell as a formula, by turning `=1+1` into `'=1+1`. A formula starts with
 * `=`, `+`, `-` or `@`, possibly after spaces or quotes. Quoting the cell isn't enough.
 *
 * Text after a semicolon is escaped too, because some locales, such as Spanish, use the semicolon as the separator.
 */
export const escapeFormulas = (text: string): string => text.replace(/(^|;)(?=[\s"]*[=+@-])/g, "$1'")
