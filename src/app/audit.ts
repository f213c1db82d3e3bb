/**
 * Connects the audit trail, the record of who ordered what, to a running process.
 *
 * Each entry is signed together with the one before it, so a changed entry breaks the chain. Cutting off the newest
 * entries would not, which is why the newest signature (the head) is also saved in a file on each host and posted to
 * the channels.
 *
 * Processes also read the trail to learn which jobs have ended on other hosts. A job that somebody puts back into Redis
 * is then not run again.
 */
import { join } from 'node:path'
import type { Head } from '../core/audit.ts'
import { CardStage } from '../core/cards/outbox.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import type { Access } from '../core/roles.ts'
import { steadyNow } from '../core/time.ts'
import { Archive } from '../engine/audit/archive.ts'
import { Chain } from '../engine/audit/chain.ts'
import { startArchiving, startSavingHeads } from '../engine/audit/daily.ts'
import { HeadFile } from '../engine/audit/head-file.ts'
import { Trail } from '../engine/audit/trail.ts'
import { AuditedJobEnds } from '../engine/jobs/audited-job-ends.ts'
import { EndedJobs } from '../engine/jobs/ended-jobs.ts'
import { AuditLog } from '../engine/store/audit-log.ts'
import { recordLoss } from '../engine/store/data-loss.ts'
import type { Redis } from '../engine/store/redis.ts'
import { en } from '../text/en.ts'
import { es } from '../text/es.ts'
import { postWarning } from './post-warning.ts'
import type { Runtime } from './runtime.ts'

const texts = defineTexts({ en: en.audit, es: es.audit })

/**
 * The audit trail, a signed chain: `log` writes it to Redis, `archive` has it in files on this host, and `trail` reads both.
 * `file` keeps its newest MACs (heads) outside Redis, to detect deleted entries.
 */
export interface Audit {
  log: AuditLog
  archive: Archive
  trail: Trail
  file: HeadFile
}

export function openAudit(options: {
  redis: Redis
  prefix: string
  key: Buffer
  dataDir: string
  access?: Access
}): Audit {
  const { redis, prefix } = options
  const chain = new Chain(options.key, prefix)
  const findPersonName = (identity: string) => options.access?.person(identity)?.name
  const log = new AuditLog({
    redis,
    prefix,
    now: Date.now,
    link: (entry, at, head) => chain.link(entry, at, head, findPersonName),
  })

  const file = new HeadFile(join(options.dataDir, 'audit-head.log'), prefix)
  const archive = new Archive(join(options.dataDir, `audit-${prefix}`), chain)
  return { log, file, archive, trail: new Trail(chain, log, () => file.heads(), archive) }
}

const reportIntervalMs = 3600_000

/** Logs and records a value with a wrong signature. Each kind is reported once an hour, since a forged value is read again and again. */
export function reportBadSignatures({ audit, log }: Pick<Runtime, 'audit' | 'log'>): (purpose: string) => void {
  const reportedAt = new Map<string, number>()
  return (purpose) => {
    // Only the first word is used: the rest can be the name of a field, which the forger has chosen.
    const [kind = ''] = purpose.split(' ')
    // A cookie does not come from Redis: anybody can send a wrong one.
    if (kind === 'web-session') return

    const wasReportedLately = steadyNow() - (reportedAt.get(kind) ?? 0) < reportIntervalMs
    if (wasReportedLately) return

    reportedAt.set(kind, steadyNow())
    log.error({ kind }, 'a value in Redis was not signed by this installation; ignored')
    audit.log.append({ kind: 'forged', result: `bad-signature-${kind}` }).catch(() => {})
  }
}

/** Ended jobs of all hosts, according to the audit trail. An entry that was changed is logged and recorded. */
export function openAuditedJobEnds(runtime: Runtime, dataDir: string, intervalMs?: number): AuditedJobEnds {
  const { audit, log, report, actedJobs } = runtime
  return new AuditedJobEnds({
    trail: audit.trail,
    log: audit.log,
    ended: new EndedJobs(dataDir, Date.now, 'told-ends'),
    acted: actedJobs,
    now: Date.now,
    intervalMs,
    supervise: runtime.loops.supervise({ name: 'job-ends' }),
    broken(at) {
      log.error({ entry: at }, 'the audit trail does not go on from what was read of it: quorum audit verify')
      audit.log.append({ kind: 'forged', result: 'trail-broken' }).catch((error) => report(error, { entry: at }))
    },
    lost: (head) => void reportLoss(runtime, head).catch((error) => report(error, { head })),
  })
}

/** Every process may notice the same loss; within this time only the first one posts it. */
const lossNoticeSeconds = 60

/** Says in the log and the channels that Redis has lost an entry, and saves it for `audit verify`. */
async function reportLoss(runtime: Runtime, head: Head): Promise<void> {
  const { audit, log, prefix, queueRedis } = runtime
  log.error({ head }, 'Redis has lost entries of the audit trail: quorum audit verify')
  audit.file.add(new Date().toISOString(), head)
  await recordLoss(queueRedis, prefix)

  if (!(await audit.log.claimOnce('loss', lossNoticeSeconds))) return
  await postWarning(runtime, `data-loss-${head}`, (language) => ({
    title: texts[language].lossTitle,
    text: texts[language].lossText,
  }))
}

/**
 * At each start and each day, saves the head of the trail on this host and copies the trail to files. One process a day
 * also posts the head to the channels.
 */
export function startAuditUpkeep({ audit, config, outbox, loops, labTime }: Runtime): void {
  const save = (at: string, head: Head) => audit.file.add(at, head)
  startSavingHeads({
    head: () => audit.log.head(),
    save,
    claim: (day) => audit.log.claimOnce(day),
    now: Date.now,
    loops,
    async post(day, head) {
      for (const { post, language } of config.channels) {
        const strings = texts[language ?? 'en']
        const title = interpolate(strings.headTitle, { day })
        const message: Message = {
          title,
          state: 'info',
          text: interpolate(strings.headText, { head }),
          fields: [{ name: strings.head, value: head }],
        }

        for (const target of post) {
          await outbox.put({ key: `audit-head-${day}-${target}`, target, message, order: CardStage.final })
        }
      }
    },
  })

  // Each lab has a new trail, which nobody can read after it has ended.
  if (labTime) return

  startArchiving({
    ...audit,
    length: () => audit.log.length(),
    append: audit.log.append,
    save,
    keepMs: config.audit.keepMs,
    now: Date.now,
    loops,
  })
}
