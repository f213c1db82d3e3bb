/**
 * Keeps the incident of a power cut, through which people are alerted, in agreement with what the UPS monitor has
 * stored.
 *
 * It runs in a loop of its own, so that the shutdown never waits for an incident. It asks Proxmox nothing, since the
 * cluster may be off. Its events go straight to the incident, so a running shutdown or start cannot mute them as
 * expected.
 *
 * Each round compares the stored outage with the stored incident and commits the difference, unless another process has
 * changed the incident meanwhile. So several workers can run it at once, and the next round makes up for a crash before
 * the commit.
 */
import { type Card, CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import type { ClusterEvent } from '../../../core/cluster-events.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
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
import { upsTexts } from './texts.ts'
import { nameUpsCard } from './ups-cards.ts'
import type { UpsRecord, UpsStore } from './ups-store.ts'

interface Options extends Pick<OutageContext, 'cluster' | 'toCardTime'> {
  ups: Pick<UpsStore, 'read' | 'update'>
  incidents: IncidentStore
  power: Pick<Power, 'readShutdown' | 'findUpsRule'>
  severities: Severities
  outbox: Outbox & { find(key: string): Promise<Card | undefined> }
  posts: readonly IncidentChannel[]
  readerIn(language: Language): RenderContext
  hash(value: unknown): string
  /** The clock of incidents, in milliseconds. */
  now(): number
}

/** An outage that ends in one of these stages leaves the start to a person. */
const unstartedStages: readonly OutageStage[] = ['left-to-person', 'start-incomplete', 'start-failed']

const findUnreportedOutage = ({ endedOutage, outage }: UpsRecord): Outage | undefined => endedOutage ?? outage

const buildEventKey = (kind: string, { beganAtMs }: Outage, incident?: Incident): string =>
  `${kind} ${beganAtMs} ${incident?.version ?? 0}`

export class OutageReporter {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** Updates the incident once. If another process is faster, it stores nothing. */
  async report(): Promise<void> {
    const { cluster, ups, incidents, posts, outbox } = this.#options
    const initial = findUnreportedOutage(await ups.read(cluster))
    if (!initial) return

    // The UPS is read again after the incident, so that an older state never replaces a newer one.
    const before = await this.#findIncident(initial)
    const record = await ups.read(cluster)
    const outage = findUnreportedOutage(record)
    if (outage?.beganAtMs !== initial.beganAtMs) return

    const incident = this.#applyEvents(before, await this.#readFacts(outage, record, before))
    const powerCut = this.#describe(outage, record, incident)

    if (incident !== before || JSON.stringify(powerCut) !== JSON.stringify(before.powerCut)) {
      const after = { ...incident, powerCut, version: (before?.version ?? 0) + 1 }
      if (!before) await this.#closeFormerCards(outage, record)
      if (!(await incidents.commit(cluster, [{ before, after }]))) return
      await postIncident(after, { posts, outbox, store: incidents })
    }

    const isFinished = !hasProblem(incident, 'power') || record.outage !== undefined
    if (record.endedOutage && isFinished) await this.#forget(outage)
  }

  /** An outage that begins before the cluster is back from the last one continues its incident. */
  async #findIncident(outage: Outage): Promise<Incident | undefined> {
    const { cluster, incidents, hash, now } = this.#options
    const recent = (await incidents.recent(cluster, now())).filter(isPowerCut)
    return (
      recent.find((incident) => coversOutage(incident, outage.beganAtMs)) ??
      recent.find(({ state }) => state !== 'resolved') ??
      incidents.get(deriveIncidentId({ cluster, key: buildEventKey('ups.on-battery', outage) }, hash))
    )
  }

  async #readFacts(outage: Outage, record: UpsRecord, incident: Incident | undefined): Promise<OutageFacts> {
    const { cluster, power } = this.#options
    const shutdown = await power.readShutdown(cluster)

    // A cluster that was off already, as over the holidays, keeps no incident open.
    const firstCutAtMs = Number((incident && mainEvent(incident)?.values?.outage) ?? outage.beganAtMs)
    const isClusterOff =
      isUnfinished(shutdown) && (outage.owesStart || (shutdown.updatedAtMs ?? shutdown.beganAtMs) >= firstCutAtMs)

    const failedAtMs = record.failedAtMs ?? outage.beganAtMs
    return { outage, failedAtMs, isClusterOff, isSilent: record.silence?.phase === 'alerted' }
  }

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

    // With `info` the cut would be a mere notice, which has no Abort.
    const severities = { ...this.#options.severities }
    if (severities['ups.on-battery'] === 'info') severities['ups.on-battery'] = 'warning'

    const [incident = before] = applyEvents(before ? [before] : [], events, { severities, makeId: hash, now: now() })
    if (!incident) throw new Error('an outage has opened no incident')
    return incident
  }

  #describe(outage: Outage, { silence, forcedFlag }: UpsRecord, incident: Incident): PowerCut {
    const { cluster, power, toCardTime, readerIn, hash } = this.#options
    const isStartedByPerson = unstartedStages.includes(outage.stage) && !hasProblem(incident, 'power')
    const shown: Outage = isStartedByPerson ? { ...outage, stage: 'over' } : outage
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
        en: buildOutageMessage(shown, context, readerIn('en')),
        es: buildOutageMessage(shown, context, readerIn('es')),
      },
      countdownEndsAt: deadlineMs === undefined ? undefined : new Date(deadlineMs).toISOString(),
    }
  }

  /** Up to format 3 an outage had a card of its own, which after an upgrade would show the same stage for ever. */
  async #closeFormerCards({ beganAtMs }: Outage, { version }: UpsRecord): Promise<void> {
    const { cluster, posts, outbox } = this.#options
    for (const { target, renderContext } of posts) {
      const key = nameUpsCard(String(beganAtMs), target, this.#options)
      if (!(await outbox.find(key))) continue

      const message: Message = {
        title: interpolate(upsTexts[renderContext.language].titles.moved, { cluster }),
        state: 'info',
      }
      await outbox.put({ key, target, cluster, message, order: version + CardStage.final })
    }
  }

  async #forget({ beganAtMs }: Outage): Promise<void> {
    await this.#options.ups.update(this.#options.cluster, (current) => {
      const { endedOutage, ...others } = current
      return endedOutage?.beganAtMs === beganAtMs ? others : current
    })
  }
}
