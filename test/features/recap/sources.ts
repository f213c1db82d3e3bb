/**
 * Builds input for the tests of the recap, which summarizes what happened on a cluster. A test adds Proxmox tasks and
 * Quorum's audit records to one night, and then reads the resulting chat message.
 */
import type { AuditRecord } from '../../../src/core/audit.ts'
import type { Language } from '../../../src/core/language.ts'
import { timestampsAsText } from '../../../src/core/time.ts'
import type { RenderContext } from '../../../src/features/incidents/cards/incident-lines.ts'
import { buildRecap } from '../../../src/features/recap/build-recap.ts'
import type { Sources } from '../../../src/features/recap/read-sources.ts'
import { type CardOptions, recapCard } from '../../../src/features/recap/recap-card.ts'
import type { Guest, Node, Task } from '../../../src/proxmox/port.ts'
import { parseUpid } from '../../../src/proxmox/replies/upid.ts'
import { en } from '../../../src/text/en.ts'
import { es } from '../../../src/text/es.ts'

export const readerIn = (language: Language): RenderContext => ({
  strings: { en, es }[language],
  language,
  tz: 'UTC',
  nameOf: (identity) => identity.replace('web:', ''),
})

export const ownToken = 'quorum@pve!act'

/** Converts a time such as `03:15` (UTC) on the day of the scenario to a timestamp. */
export const timeMs = (time: string): number => Date.parse(`2026-12-26T${time}Z`)

interface TaskOptions {
  user?: string
  node?: string
  exit?: string
  seconds?: number
}

/** The recap's sources for the night from 00:00 to 08:00, which is the current time. Tests add events to it. */
export class ExamScenario {
  readonly sources: Sources = {
    cluster: 'main',
    sinceMs: timeMs('00:00'),
    nowMs: timeMs('08:00'),
    clockOffsetMs: 0,
    resources: {
      nodes: [{ name: 'pve1' }, { name: 'pve2' }] as Node[],
      guests: [
        { vmid: 100, name: 'web1' },
        { vmid: 101, name: 'db', haState: 'started' },
      ] as Guest[],
    },
    records: [],
    tasks: [],
    incidents: [],
    backupLogs: new Map(),
    ownTokens: [ownToken],
    gaps: [],
  }

  /**
   * Adds a finished Proxmox task.
   * @param title The task's type and ID, such as `qmstart 100`.
   */
  task(time: string, title: string, options: TaskOptions = {}): Task {
    const { user = 'root@pam', node = 'pve1', exit = 'OK', seconds = 3 } = options
    const [type, id = ''] = title.split(' ')
    const toHex = (value: number) => value.toString(16).padStart(8, '0')
    const start = timeMs(time) / 1000
    const upid = `UPID:${node}:${toHex(this.sources.tasks.length)}:00000001:${toHex(start)}:${type}:${id}:${user}:`

    const task = { ...parseUpid(upid), upid, endtime: start + seconds, exit }
    this.sources.tasks.push(task)
    return task
  }

  /** Adds an audit record, by default for the user ana. */
  record(time: string, entry: Omit<AuditRecord, 'seq' | 'at'>): void {
    const { records } = this.sources
    const at = new Date(timeMs(time)).toISOString()
    records.push({ seq: records.length + 1, at, cluster: 'main', who: { identity: 'web:ana' }, ...entry })
  }

  /** Adds the three audit records of a job that ana ran. The first two words of `line` are taken as the command. */
  job(time: string, line: string, title: string, tasks: Task[], more: Partial<AuditRecord> = {}): void {
    const { result = 'ok', ...order } = more
    const job = { job: `j-${this.sources.records.length}`, path: line.split(' ', 2).join(' ') }
    const plan = { title, hash: '', fields: [] }

    this.record(time, { ...job, kind: 'ordered', line, plan, target: 'web:ops', ...order })
    this.record(time, { ...job, kind: 'effect', cluster: order.cluster ?? 'main' })
    this.record(time, {
      ...job,
      kind: 'ended',
      cluster: order.cluster ?? 'main',
      result,
      upids: tasks.map(({ upid }) => upid),
    })
  }

  card(subject?: string, language: Language = 'en', options: CardOptions = {}) {
    return recapCard(buildRecap(this.sources, subject), readerIn(language), options)
  }

  /** Returns the bullet points of the recap, with the time zone removed from their times. */
  lines(subject?: string, language: Language = 'en'): string[] {
    const text = timestampsAsText(this.card(subject, language).text!).replaceAll(' UTC', '')
    return [...text.matchAll(/^• (.*)$/gm)].map(([, line]) => line!)
  }
}
