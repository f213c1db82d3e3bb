/**
 * Expands the short form of push notification settings in quorum.yaml, where a section is written as just its one
 * required value. For example, `ntfy: URL` means `ntfy: { url: URL }`.
 */

type Values = Record<string, unknown>

export const isMap = (value: unknown): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * Returns the file's contents with all shorthands expanded. This must run before `${…}` references are resolved,
 * because the rules for which process may read a secret use the long form's paths.
 */
export function expandShorthands(file: unknown): unknown {
  if (!isMap(file)) return file

  const expanded = { ...file }
  if (Array.isArray(file.people)) {
    expanded.people = file.people.map((person) => expand(person, { ntfy: 'url', pushover: 'user' }))
  }
  if (file.oncall !== undefined) expanded.oncall = expand(file.oncall, { pushover: 'token' })
  return expanded
}

/** @param mainKeys maps each key that allows a shorthand to the nested key that the single value belongs under */
function expand(section: unknown, mainKeys: Record<string, string>): unknown {
  if (!isMap(section)) return section

  const expanded = { ...section }
  for (const [key, mainKey] of Object.entries(mainKeys)) {
    const value = section[key]
    const isSingleValue = value !== undefined && typeof value !== 'object'
    if (isSingleValue) expanded[key] = { [mainKey]: value }
  }
  return expanded
}
