/**
 * Sets up the audit trail, the record of who requested what, for a running process.
 *
 * Each entry's signature covers the previous entry, so modifying an entry breaks the chain. Removing the newest entries
 * wouldn't, so we also save the newest signature (the "head") to a file on each host and write it to the log.
 *
 * Processes also read the trail to learn which jobs have finished on other hosts. If someone puts such a job back into
 * Redis, it isn't run again.
 */
import { join } from 'node:path'
import type { Head } from '../core/audit.ts'
import { defineTexts } from '../core/language.ts'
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

/** The parts of the audit trail. */
export interface Audit {
  /** The entries in Redis. */
  log: AuditLog
  /** The copy of the entries in files on this host. */
  archive: Archive
  /** Reads entries from both `log` and `archive`. */
  trail: Trail
  /** The saved heads, which are kept outside Redis so that we can detect deleted entries. */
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
    // Sign each new entry together with the current head, which adds it to the chain.
    link: (entry, at, head) => chain.link(entry, at, head, findPersonName),
  })

  const file = new HeadFile(join(options.dataDir, 'audit-head.log'), prefix)
  const archive = new Archive(join(options.dataDir, `audit-${prefix}`), chain)
  return { log, file, archive, trail: new Trail(chain, log, () => file.heads(), archive) }
}

const reportIntervalMs = 3600_000

/**
 * Returns a callback that logs and audits a stored value with an invalid signature. Each kind of value is reported at
 * most once an hour, because the same forged value gets read over and over.
 */
export function reportBadSignatures({ audit, log }: Pick<Runtime, 'audit' | 'log'>): (purpose: string) => void {
  const reportedAt = new Map<string, number>()
  return (purpose) => {
    // Use only the first word. The rest can be a field name, which the forger controls.
    const [kind = ''] = purpose.split(' ')
    // Ignore session cookies. They don't come from Redis, and anyone can send an invalid one.
    if (kind === 'web-session') return

    const wasReportedRecently = steadyNow() - (reportedAt.get(kind) ?? 0) < reportIntervalMs
    if (wasReportedRecently) return

    reportedAt.set(kind, steadyNow())
    log.error({ kind }, 'a value in Redis was not signed by this installation; ignored')
    audit.log.append({ kind: 'forged', result: `bad-signature-${kind}` }).catch(() => {})
  }
}

/**
 * Returns a tracker that reads the audit trail to learn which jobs have finished on any host. If it finds a modified
 * entry, we log that and add it to the trail.
 */
export function openAuditedJobEnds(runtime: Runtime, dataDir: string, intervalMs?: number): AuditedJobEnds {
  const { audit, log, report, actedJobs } = runtime
  return new AuditedJobEnds({
    trail: audit.trail,
    log: audit.log,
    // Save what we learn in the `told-ends` folder, apart from this host's own record of finished jobs.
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

/** How long to suppress further data loss warnings in the chat, since every process may notice the same loss. */
const lossNoticeSeconds = 60

/** Logs that Redis has lost an audit entry, saves its head for `audit verify`, and warns the chat channels. */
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

/** Starts the loops that, at startup and once a day, log and save the trail's head, and copy the trail to files. */
export function startAuditUpkeep({ audit, config, log, loops, labTime }: Runtime): void {
  const save = (at: string, head: Head) => audit.file.add(at, head)
  startSavingHeads({
    head: () => audit.log.head(),
    save,
    log: (head) => log.info({ head }, 'the head of the audit trail, for: quorum audit verify --head'),
    now: Date.now,
    loops,
  })

  // Don't archive in the lab (Quorum on a simulator). Each run has a new trail, which can't be read afterwards.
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
