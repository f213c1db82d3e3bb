/**
 * Removes the secrets from what a user has typed, before anything stores or parses it. All later code, such as errors,
 * cards, buttons and jobs, can then quote the text freely.
 *
 * The inbox calls this for every event of every platform. `Forms.prepare` calls it too, because it reads a line
 * without waiting for the inbox. Both get the same result.
 */

import { redact, redactedPlaceholder } from '../core/redact.ts'
import type { HiddenUrls } from '../core/values/hidden-urls.ts'
import type { Click, TypedLine } from './events.ts'

export async function cleanLine(line: TypedLine, urls: HiddenUrls): Promise<TypedLine> {
  return { ...line, text: await urls.hideSecrets(line.text) }
}

export async function cleanClick(click: Click, urls: HiddenUrls): Promise<Click> {
  return click.values ? { ...click, values: await cleanFormValues(click.values, urls) } : click
}

export async function cleanFormValues(
  values: Record<string, string>,
  urls: HiddenUrls,
): Promise<Record<string, string>> {
  const cleanField = async ([name, value]: [string, string]): Promise<[string, string]> => {
    // Check the value as if it had been typed, because its name can mark it as secret (`password`) or as public
    // (`checksum`).
    const start = `${name}:«`
    const pair = await urls.hideSecrets(`${start}${value}»`)
    const hasKeptQuotes = pair.startsWith(start) && pair.endsWith('»')
    return [redact(name), hasKeptQuotes ? pair.slice(start.length, -1) : redactedPlaceholder]
  }
  return Object.fromEntries(await Promise.all(Object.entries(values).map(cleanField)))
}
