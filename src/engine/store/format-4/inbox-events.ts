/**
 * Converts the typed lines and clicks in the inbox, so that they are what the chat adapters would store today: without
 * secrets, without `limit:`, and with the account as the target of a direct message in Discord.
 *
 * A click that Quorum sent to itself becomes a timer. This includes the events that have been handled, which stay
 * in the queue for a day.
 */
import { canonical } from '../../../core/canonical.ts'
import { type HiddenUrls, separateSecrets } from '../../../core/values/hidden-urls.ts'
import type { Click, Timer, TypedLine } from '../../../orders/events.ts'
import { cleanClick, cleanLine } from '../../../orders/intake.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'
import { UrlStore } from '../url-store.ts'
import { renameLimitInLine } from './command-lines.ts'
import { openSigned } from './signed-records.ts'
import { convertTimer } from './timers.ts'

/** `isDirect` marked a direct message in Discord, whose `target` was the ID of its channel. */
type OldLine = TypedLine & { isDirect?: boolean }
type OldEntry = { kind: 'said'; event: OldLine } | { kind: 'clicked'; event: Click } | { kind: 'timer'; event: Timer }

export async function* findInboxEvents(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix, recordCrypto } = context
  const urls = new UrlStore(redis, prefix, recordCrypto)
  // Finding an event must write nothing, so this only computes the stand-ins that `UrlStore` would store.
  const unstoredUrls: HiddenUrls = {
    hideSecrets: async (text) => separateSecrets(text, (url) => recordCrypto.name(['url', url])).text,
    reveal: (url) => urls.reveal(url),
  }

  // The class has an inbox of its own.
  for (const inboxPrefix of [prefix, `${prefix}:classroom`]) {
    for await (const { key, id } of scanKeys(redis, `${inboxPrefix}:inbox:`, 'hash')) {
      // BullMQ stores a job's data as JSON.
      const data = (await redis.hget(key, 'data')) ?? ''
      const write = (sealed: string) =>
        rewriteHash(redis, key, { onlyIf: ['data', data], set: { data: JSON.stringify({ sealed }) } })
      const record = openSigned<OldEntry>({ kind: 'inbox', id, sealed: readSignedText(data) }, context, write)
      if (!record) continue

      const { kind, value, replace } = record
      const isCurrent = canonical(await convertEntry(value, unstoredUrls)) === canonical(value)
      if (!isCurrent) yield { kind, id, apply: async () => replace(await convertEntry(value, urls)) }
    }
  }
}

function readSignedText(data: string): string {
  try {
    return String(JSON.parse(data).sealed)
  } catch {
    // The inbox reports such an entry as forged when its turn comes.
    return ''
  }
}

async function convertEntry(entry: OldEntry, urls: HiddenUrls): Promise<OldEntry> {
  switch (entry.kind) {
    case 'said':
      return { ...entry, event: await cleanLine(convertLine(entry.event), urls) }
    case 'clicked': {
      const timer = convertTimer(entry.event)
      if (timer) return { ...entry, kind: 'timer', event: timer }
      return { ...entry, event: await cleanClick(entry.event, urls) }
    }
    case 'timer':
      return entry
  }
}

function convertLine({ isDirect, ...old }: OldLine): TypedLine {
  // A message can be a pasted block with a command on each line.
  const line = { ...old, text: old.text.split('\n').map(renameLimitInLine).join('\n') }
  if (old.laterLines) line.laterLines = old.laterLines.map(renameLimitInLine)
  if (isDirect) line.target = old.identity
  return line
}
