/** One word of a shell line that people paste. Single quotes also prevent the history expansion of `!`. */
export const quoteForShell = (value: string): string =>
  /^[\w.,:=/@%+-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`

/** Parameters of the API as options of `qm`, `pct` or `pvesh`. */
export const shellOptions = (params: Readonly<Record<string, string | number | boolean | undefined>>): string =>
  Object.entries(params)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `--${key} ${quoteForShell(String(typeof value === 'boolean' ? Number(value) : value))}`)
    .join(' ')
