/**
 * When a cluster's UPS switches to battery, the UPS monitor stores the outage in Redis. `OutageReporter` mirrors that
 * outage into an incident, which is what alerts users and shows the outage as a chat message (a card).
 *
 * It runs in its own loop, so that a shutdown never has to wait for an incident update, and it never queries Proxmox,
 * which may be off. It adds its events directly to the incident, so a running shutdown or start job can't mute them as
 * expected side effects.
 *
 * Each round compares the stored outage with the stored incident and commits the difference, unless another process has
 * changed the incident in the meantime. Several workers can therefore run it concurrently, and after a crash before the
 * commit the next round catches up.
 */
import type { Outbox } from '../../../core/cards/outbox.ts'
import type { ClusterEvent } from '../../../core/cluster-events.ts'
import type { Language } from '../../../core/language.ts'
import { applyEvents, deriveIncidentId } from '../../incidents/apply-events.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import { type IncidentChannel, postIncident } from '../../incidents/cards/post-incident.ts'
import type { IncidentStore } from '../../incidents/incident-store.ts'
import { type Incident, mainEvent } from '../../incidents/incidents.ts'
import { hasProblem } from '../../incidents/outage.ts'
import { coversOutage, isPowerCut, type PowerCut } from '../../incidents/power-cut.ts'
import { type Severities, severityOf } from '../../watch/severity.ts'
import { isUnfinished } from '../planned-outage.ts'
import type { Power } from '../power.ts'
import type { Outage, OutageStage } from './outage.ts'
import { buildOutageMessage, findDeadlineMs, type OutageContext } from './outage-card.ts'
import { listMissingEvents, type OutageFacts } from './outage-events.ts'
import { nameRuleJob } from './rule-jobs.ts'
import type { UpsRecord, UpsStore } from './ups-store.ts'

interface Options extends Pick<OutageContext, 'cluster' | 'toCardTime'> {
  ups: Pick<UpsStore, 'read' | 'update'>
  incidents: IncidentStore
  power: Pick<Power, 'readShutdown' | 'findUpsRule'>
  severities: Severities
  outbox: Outbox
  /** The chat channels in which incidents are posted. */
  posts: readonly IncidentChannel[]
  /** Returns the context for rendering a message in this language. */
  readerIn(language: Language): RenderContext
  hash(value: unknown): string
  /** Returns the current time on the clock that timestamps incidents, in milliseconds. */
  now(): number
}

/** The final stages in which Quorum hasn't fully restarted the cluster, so a user has to do it. */
const manualStartStages: readonly OutageStage[] = ['left-to-person', 'start-incomplete', 'start-failed']

/** Returns the outage to report next. A finished outage that is still waiting to be reported comes first. */
const findUnreportedOutage = ({ endedOutage, outage }: UpsRecord): Outage | undefined => endedOutage ?? outage

const buildEventKey = (kind: string, { beganAtMs }: Outage, incident?: Incident): string =>
  `${kind} ${beganAtMs} ${incident?.version ?? 0}`

export class OutageReporter {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** Runs one round of updating the incident. Stores nothing if another process updates the incident first. */
  async report(): Promise<void> {
    const { cluster, ups, incidents, posts, outbox } = this.#options
    const initial = findUnreportedOutage(await ups.read(cluster))
    if (!initial) return

    // Read the UPS state again after the incident, so that we never overwrite the incident with older information.
    const before = await this.#findIncident(initial)
    const record = await ups.read(cluster)
    const outage = findUnreportedOutage(record)
    if (outage?.beganAtMs !== initial.beganAtMs) return

    const incident = this.#applyEvents(before, await this.#readFacts(outage, record, before))
    const powerCut = this.#buildPowerCut(outage, record, incident)

    if (incident !== before || JSON.stringify(powerCut) !== JSON.stringify(before.powerCut)) {
      const after = { ...incident, powerCut, version: (before?.version ?? 0) + 1 }
      if (!(await incidents.commit(cluster, [{ before, after }]))) return
      await postIncident(after, { posts, outbox, store: incidents })
    }

    // Drop a finished outage once its incident has no power problem left, or once the next outage has begun.
    const isFinished = !hasProblem(incident, 'power') || record.outage !== undefined
    if (record.endedOutage && isFinished) await this.#clearEndedOutage(outage)
  }

  /**
   * Returns the incident that this outage belongs to, or `undefined` if it needs a new one. An outage that begins
   * before the cluster has recovered from the previous one continues that unresolved incident.
   */
  async #findIncident(outage: Outage): Promise<Incident | undefined> {
    const { cluster, incidents, hash, now } = this.#options
    const recent = (await incidents.recent(cluster, now())).filter(isPowerCut)
    return (
      recent.find((incident) => coversOutage(incident, outage.beganAtMs)) ??
      recent.find(({ state }) => state !== 'resolved') ??
      // Fall back to the ID that this outage's first event would have given its incident.
      incidents.get(deriveIncidentId({ cluster, key: buildEventKey('ups.on-battery', outage) }, hash))
    )
  }

  async #readFacts(outage: Outage, record: UpsRecord, incident: Incident | undefined): Promise<OutageFacts> {
    const { cluster, power } = this.#options
    const shutdown = await power.readShutdown(cluster)

    // Only count the cluster as off if it was shut down during this incident. A cluster that was already off, for
    // example over the holidays, shouldn't keep the incident open.
    const firstCutAtMs = Number((incident && mainEvent(incident)?.values?.outage) ?? outage.beganAtMs)
    const isClusterOff =
      isUnfinished(shutdown) && (outage.owesStart || (shutdown.updatedAtMs ?? shutdown.beganAtMs) >= firstCutAtMs)

    const failedAtMs = record.failedAtMs ?? outage.beganAtMs
    return { outage, failedAtMs, isClusterOff, isSilent: record.silence?.phase === 'alerted' }
  }

  /** Returns the incident with the events that it is still missing, creating the incident if there is none. */
  #applyEvents(before: Incident | undefined, facts: OutageFacts): Incident {
    const { cluster, toCardTime, hash, now } = this.#options
    const { outage } = facts
    const events = listMissingEvents(before, facts).map(
      ({ kind, atMs }): ClusterEvent => ({
        kind,
        cluster,
        key: buildEventKey(kind, outage, before),
        severity: severityOf({ kind }),
        at: new Date(toCardTime(atMs)).toISOString(),
        values: { outage: outage.beganAtMs },
      }),
    )
    if (outage.isOrderedOnMains) for (const event of events) event.cause = 'ordered-on-mains'

    // Use at least `warning`. With `info`, the outage would only be posted as a notice, which has no Abort button.
    const severities = { ...this.#options.severities }
    if (severities['ups.on-battery'] === 'info') severities['ups.on-battery'] = 'warning'

    const [incident = before] = applyEvents(before ? [before] : [], events, { severities, makeId: hash, now: now() })
    if (!incident) throw new Error('an outage has opened no incident')
    return incident
  }

  /** Builds the power details that are stored with the incident: its card in each language and the countdown's end. */
  #buildPowerCut(outage: Outage, { silence, forcedFlag }: UpsRecord, incident: Incident): PowerCut {
    const { cluster, power, toCardTime, readerIn, hash } = this.#options
    // If the start was left to a user and the power problem has since cleared, show the outage as over.
    const isStartedByUser = manualStartStages.includes(outage.stage) && !hasProblem(incident, 'power')
    const displayedOutage: Outage = isStartedByUser ? { ...outage, stage: 'over' } : outage
    const context: OutageContext = {
      cluster,
      toCardTime,
      rule: power.findUpsRule(cluster),
      job: outage.order && nameRuleJob({ cluster, hash }, outage, outage.order),
      isSilent: silence?.phase === 'alerted',
      forcedFlag,
    }

    const deadlineMs = findDeadlineMs(outage)
    return {
      cards: {
        en: buildOutageMessage(displayedOutage, context, readerIn('en')),
        es: buildOutageMessage(displayedOutage, context, readerIn('es')),
      },
      countdownEndsAt: deadlineMs === undefined ? undefined : new Date(deadlineMs).toISOString(),
    }
  }

  async #clearEndedOutage({ beganAtMs }: Outage): Promise<void> {
    await this.#options.ups.update(this.#options.cluster, (current) => {
      const { endedOutage, ...others } = current
      return endedOutage?.beganAtMs === beganAtMs ? others : current
    })
  }
}
