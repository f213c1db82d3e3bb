/**
 * Takes the secret parts of a URL out of each stored `storage download` job. Format 4 kept them in clear, and the job's
 * card would show them again when it starts, is cancelled or is retried.
 *
 * The job gets the URL's stand-in, as if it had been typed today, so it still downloads from the whole URL.
 */
import { z } from 'zod'
import type { Field } from '../../../core/message.ts'
import type { OrderedJob } from '../../../core/order.ts'
import { toPublicUrl } from '../../../core/redact.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'
import { UrlStore } from '../url-store.ts'

const Download = z.looseObject({
  storage: z.string(),
  content: z.string(),
  name: z.string(),
  from: z.object({ url: z.string() }),
})
type Download = z.output<typeof Download>

/** The part of a job that a newer plan replaces. The job's hash has that plan in its field `plan`. */
type StoredPlan = Pick<OrderedJob, 'payload' | 'shows'>

export async function* findDownloadJobs(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix, recordCrypto } = context
  for await (const { key, id } of scanKeys(redis, `${prefix}:run:`, 'hash')) {
    const sealed = (await redis.hget(key, 'record')) ?? ''
    const job = recordCrypto.verify('record', id, sealed) as OrderedJob | undefined
    if (job?.worker !== 'storage-download') continue

    // A converted job shows only the public part of its URL.
    const download = Download.safeParse(job.payload).data
    const url = download?.from.url
    if (!download || !job.shows?.some(({ value }) => value === url && toPublicUrl(value) !== value)) continue

    yield { kind: 'record', id, apply: () => convert({ key, id, sealed, job }, download, context) }
  }
}

async function convert(
  { key, id, sealed, job }: { key: string; id: string; sealed: string; job: OrderedJob },
  download: Download,
  { redis, prefix, recordCrypto }: StoreContext,
): Promise<void> {
  const { url } = download.from
  const urls = new UrlStore(redis, prefix, recordCrypto)
  const standIn = await urls.hideSecrets(url)
  // Revealing the URL also keeps it long enough for a scheduled job. A URL that has no working stand-in, such as one
  // with a space, stays in the job, which would otherwise fail.
  const jobUrl = (await urls.reveal(standIn)) === url ? standIn : url

  const replaceUrl = (text: string): string => text.replaceAll(url, () => jobUrl)
  const convertField = (field: Field): Field => (field.value === url ? { ...field, value: toPublicUrl(url) } : field)
  const convertPayload = (payload: unknown): Download => ({ ...Download.parse(payload), from: { url: jobUrl } })
  const convertPlan = <T extends StoredPlan>(plan: T): T => ({
    ...plan,
    payload: convertPayload(plan.payload),
    shows: plan.shows.map(convertField),
  })

  const converted = { ...convertPlan(job), line: replaceUrl(job.line), values: { ...job.values, url: jobUrl } }
  if (job.formLine !== undefined) converted.formLine = replaceUrl(job.formLine)

  // The plan's hash covers the URL. Without a new one, a scheduled job would ask whether its changed plan should run.
  const state = { volid: `${download.storage}:${download.content}/${download.name}` }
  const hashOf = ({ worker, payload, cluster }: OrderedJob): string =>
    recordCrypto.name({ worker, payload, cluster, state })
  if (job.plan === hashOf(job)) converted.plan = hashOf(converted)

  const set: Record<string, string> = { record: recordCrypto.wrap('record', id, converted) }
  const sealedPlan = (await redis.hget(key, 'plan')) ?? ''
  const newerPlan = recordCrypto.verify('run plan', id, sealedPlan) as { value: StoredPlan } | undefined
  if (newerPlan) set.plan = recordCrypto.wrap('run plan', id, { value: convertPlan(newerPlan.value) })

  await rewriteHash(redis, key, { onlyIf: ['record', sealed], set })
}
