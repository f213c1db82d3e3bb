/**
 * Signs ("adopts") the data that format 1, the first layout of Quorum's data in Redis, stored without a signature:
 * cards, web chat messages and the job status shown in job lists.
 *
 * Anyone with access to Redis could have written this data, so we don't adopt anything that could start or authorize an
 * action. For example, a card with a button that isn't listed below stays unsigned and is therefore ignored.
 *
 * Each conversion is a single compare-and-set write that also removes the unsigned form, so a migration that is
 * interrupted and resumed only finds the remaining records.
 */
import { z } from 'zod'
import type { Conversion, StoreContext } from '../migration.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'

type Hash = Record<string, string>

const text = z.string()

/**
 * The buttons that are safe to adopt, because signed records determine what they do. Format 1 had no buttons that carry
 * their own command.
 */
const oldButton = z.object({
  id: z.enum([
    'ack',
    'approve',
    'cancel',
    'confirm',
    'form.cancel',
    'form.submit',
    'log',
    'note',
    'reject',
    'resolve',
    'retry',
  ]),
  label: text,
  style: text.optional(),
})
const oldMessage = z.looseObject({
  title: text,
  state: text,
  actions: z.array(oldButton).optional(),
  fields: z.array(z.object({ name: text, value: text })).optional(),
  error: z.object({ code: text, says: text, hint: text, raw: text.optional() }).optional(),
})
const oldWebMessage = z.object({
  author: text,
  threadId: text.optional(),
  onlyTo: text.optional(),
  message: oldMessage,
})
const oldView = z.looseObject({ state: text.default('queued'), endedAt: z.number().optional() })

/** Yields a conversion for each unsigned card, job status and web chat message. Writes nothing itself. */
export async function* findUnsignedRecords(migration: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix } = migration
  for await (const { key, id } of scanKeys(redis, `${prefix}:card:`, 'hash')) {
    const hash = await redis.hgetall(key)
    if (hash.message) yield { kind: 'card', id, apply: () => adoptCard(key, id, hash, migration) }
  }
  for await (const { key, id } of scanKeys(redis, `${prefix}:run:`, 'hash')) {
    const hash = await redis.hgetall(key)
    if (hash['view:state']) yield { kind: 'run view', id, apply: () => adoptView(key, id, hash, migration) }
  }
  for await (const { id } of scanKeys(redis, `${prefix}:chan:`, 'hash')) {
    if (id.endsWith(':bodies')) yield* findWebMessages(id.replace(/:bodies$/, ''), migration)
  }
}

/** Signs a card. Keeps any field that format 2 has already signed, because it is newer than the unsigned one. */
async function adoptCard(key: string, id: string, hash: Hash, { redis, recordCrypto }: StoreContext): Promise<void> {
  const card = {
    target: text.parse(hash.target),
    thread: hash.thread || undefined,
    message: oldMessage.parse(JSON.parse(hash.message!)),
    language: hash.language || undefined,
    onlyTo: hash.onlyTo || undefined,
  }
  const fieldsToSet: Hash = {}
  if (!hash.sealed) fieldsToSet.sealed = recordCrypto.wrap('card', id, card)
  if (hash.posted && !recordCrypto.verify('posted', id, hash.posted))
    fieldsToSet.posted = recordCrypto.wrap('posted', id, hash.posted)
  await rewriteHash(redis, key, {
    onlyIf: ['message', hash.message!],
    set: fieldsToSet,
    // Delete the unsigned fields that `sealed` replaces.
    remove: ['key', ...Object.keys(card)],
  })
}

/** Combines a job's separate `view:*` fields into one signed `view` field, unless that already exists. */
async function adoptView(key: string, id: string, hash: Hash, { redis, recordCrypto }: StoreContext): Promise<void> {
  const names = ['state', 'progress', 'error', 'endedAt'].filter((name) => hash[`view:${name}`])
  const view = oldView.parse(Object.fromEntries(names.map((name) => [name, JSON.parse(hash[`view:${name}`]!)])))
  const adopted = { view: recordCrypto.wrap('run view', id, view), ended: view.endedAt === undefined ? '0' : '1' }
  await rewriteHash(redis, key, {
    onlyIf: ['view:state', hash['view:state']!],
    set: hash.view ? {} : adopted,
    remove: names.map((name) => `view:${name}`),
  })
}

async function* findWebMessages(
  channel: string,
  { redis, prefix, recordCrypto }: StoreContext,
): AsyncGenerator<Conversion> {
  const key = `${prefix}:chan:${channel}:bodies`
  const bodies = await redis.hgetall(key)
  const times = await redis.hgetall(`${prefix}:chan:${channel}:times`)
  const getTime = (field: string): number => Number(times[field]) || 0
  // An unsigned message is plain JSON, while a signed one starts with its signature.
  const unsigned = Object.entries(bodies).filter(([, json]) => json.startsWith('{'))
  // Format 1 had no list of channels. Convert the newest message first, so that its time becomes the channel's time in
  // that list.
  for (const [field, json] of unsigned.sort(([a], [b]) => getTime(b) - getTime(a))) {
    const id = `${channel}/${field}`
    const apply = async (): Promise<void> => {
      const body = oldWebMessage.parse(JSON.parse(json))
      if (!body.onlyTo)
        await redis.hsetnx(`${prefix}:channel-times`, channel, recordCrypto.wrap('channel', channel, getTime(field)))
      await rewriteHash(redis, key, { onlyIf: [field, json], set: { [field]: recordCrypto.wrap('message', id, body) } })
    }
    yield { kind: 'message', id, apply }
  }
}
