/**
 * The job of `cluster shutdown`, which a person or the UPS rule starts. It records what runs, takes the guests out of
 * HA, stops them, sets Ceph's flags, shuts the nodes down and waits until they stop answering.
 *
 * After a crash the job runs again from the top, and finished steps return their stored results. That is dangerous
 * here, because Quorum may have gone down with the cluster and resume hours later, when people are at work again. So
 * the job ends early as `stale` if a node has booted since it began, if a start has taken over its record, or if it was
 * interrupted for more than 15 minutes.
 *
 * A shutdown by the UPS rule also ends early if the mains return before the first node is told to shut down.
 */
import { joinGuestNames } from '../../../cluster/guests/selection.ts'
import { UserError } from '../../../core/errors.ts'
import { listAbsentNodes, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import { formatDuration } from '../../../core/time.ts'
import type { OutcomeWith } from '../../../core/worker.ts'
import { expectClusterToStayOff, expectGuestsToStop } from '../expected-events.ts'
import type { UpsReading } from '../power.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { findForceAfterSeconds, findUpsStatus, isPowerEnding } from './battery.ts'
import { readMonitorNodes, setCephFlags } from './ceph-flags.ts'
import { closeEarlierQuestion } from './force-question.ts'
import { readNodePlan } from './node-plan.ts'
import { describeEarlyEnd, describeShutdown } from './outcome.ts'
import { type RunningGuest, surveyGuests, takesRequests } from './read-guests.ts'
import { type HaRoute, releaseHa, waitUntilHaRests } from './release-ha.ts'
import { addLateGuests, openRecord } from './remember.ts'
import { type Beginning, EndedEarly, rememberStep, type ShutdownContext, ShutdownJob } from './shutdown-job.ts'
import { GuestStopper, type StoppedGuests } from './stop-guests.ts'
import { NodeStopper, requireSameBoot } from './stop-nodes.ts'
import { shutdownError } from './texts.ts'

/** The first iteration of the step `down` reads how each node has ended. */
const durationIteration = 2

/** Further passes stop what somebody, or HA, has started meanwhile. */
const maxPasses = 3
const upsAnswerTimeoutMs = 10_000

export async function runShutdown(context: ShutdownContext): Promise<OutcomeWith<'cluster'>> {
  try {
    return await runSteps(context)
  } catch (error) {
    if (!(error instanceof EndedEarly)) throw error

    const { power, job, payload } = context
    if (error.reason === 'stale' && payload.orderedBy === 'ups') {
      // The rule orders a failed shutdown again, and the new job begins with the cluster as it is now.
      const reading = await power.readUps(job.cluster)
      if (isPowerEnding(reading)) throw shutdownError('shutdown-interrupted')
    }
    return describeEarlyEnd(context, error.reason, await power.readShutdown(job.cluster))
  }
}

async function runSteps(context: ShutdownContext): Promise<OutcomeWith<'cluster'>> {
  const { runStep, job, addCardFields, translate } = context
  const { shutdown, beginning } = await begin(context)
  const { record } = shutdown
  if (shutdown.battery) {
    const time = formatDuration(findForceAfterSeconds(context.power, job.cluster))
    await addCardFields([{ name: translate('stubborn'), value: translate('forcesAfter', { time }) }])
  }

  /** Ends the job before the work if the shutdown is no longer needed. A finished step returns its result unchecked. */
  const guard =
    <T>(work: () => Promise<T>) =>
    async (): Promise<T> => {
      await shutdown.requireStillNeeded()
      return work()
    }

  if (record.phase === 'stopping') await expectGuestsToStop(context)
  const ha = await runStep(
    'ha',
    guard(() => releaseHa(shutdown)),
  )
  const guests = await runStep(
    'guests',
    guard(() => stopGuests(shutdown, beginning, ha.route)),
  )
  const prepareForNodeShutdown = async () => {
    if (ha.route === 'through-ha') await waitUntilHaRests(shutdown)
    return setCephFlags(shutdown)
  }
  const cephWarnings = await runStep('ceph', guard(prepareForNodeShutdown))
  const nodeNames = beginning.nodes.map(({ name }) => name)
  const plan = await runStep('nodes', () => readNodePlan(shutdown, nodeNames, guests.leftVmids))

  const isFirstJobOfRecord = record.id === job.id
  const measure = async (endedAtMs = Date.now()) => {
    const durationMs = Math.max(0, endedAtMs - beginning.beganAtMs - guests.waitedForPersonMs)
    if (isFirstJobOfRecord) record.lastMeasured = { durationMs, guestCount: beginning.runningVmids.length, endedAtMs }
    await shutdown.save()
    return durationMs
  }

  if (record.phase === 'stopping') {
    await requireSameBoot(context, beginning.nodes)
    await shutdown.requireStillNeeded()
    // Quorum may go down with its node, and then cannot measure the rest.
    if (context.power.findOwnPlace(job.cluster).kind !== 'not-stated') await measure()
  }

  await expectClusterToStayOff(context)
  const nodes = new NodeStopper(shutdown, beginning.nodes, plan)
  await nodes.commandAll({ mayFence: ha.route !== 'direct' })
  const ends = await runStep('down', () => nodes.readEnds(beginning.absentNodes ?? []))

  const hasRunningNode = Object.values(ends).some((end) => ['still-on', 'not-commanded', 'has-power'].includes(end))
  const durationMs = hasRunningNode
    ? undefined
    : await runStep('down', () => measure(nodes.downSinceMs), durationIteration)
  const warnings = [...ha.warnings, ...guests.warnings, ...cephWarnings]
  const resettingNodes = nodes.listResettingNodes(ends)
  return describeShutdown(context, record, { ends, resettingNodes, durationMs, warnings, leftVmids: guests.leftVmids })
}

/** Writes the record, or finds that of an earlier attempt. @throws EndedEarly */
async function begin(context: ShutdownContext): Promise<{ shutdown: ShutdownJob; beginning: Beginning }> {
  const { power, job, payload, runStep } = context
  const [reading, earlier] = await Promise.all([readFirstUps(context), power.readShutdown(job.cluster)])
  const isResumed = earlier?.shown.job === job.id

  const hasCommandedNodes = isResumed && earlier.phase !== 'stopping'
  if (payload.orderedBy === 'ups' && !hasCommandedNodes) {
    if (!findUpsStatus(reading)) throw new EndedEarly('battery-unconfirmed')
    if (!isPowerEnding(reading)) throw new EndedEarly('mains-back')
  }

  const hasStartBegun = isResumed && (earlier.phase === 'starting' || earlier.phase === 'started')
  if (hasStartBegun || (isResumed && new ShutdownJob(context, earlier).isStale)) throw new EndedEarly('stale')

  const beginning = await runStep(rememberStep, () => remember(context, earlier, reading))
  const record = await power.readShutdown(job.cluster)
  if (record?.shown.job !== job.id) throw new EndedEarly('stale')
  if (isResumed) await requireSameBoot(context, beginning.nodes)

  const shutdown = new ShutdownJob(context, record)
  shutdown.noteUps(reading)
  return { shutdown, beginning }
}

/** Retries for a shutdown by the UPS rule, which one lost reply must not cancel. */
async function readFirstUps({ power, job, payload, pollUntil }: ShutdownContext): Promise<UpsReading> {
  let reading = await power.readUps(job.cluster)
  if (reading.state !== 'unknown' || reading.presumed || payload.orderedBy === 'person') return reading

  const readAgain = async () => {
    reading = await power.readUps(job.cluster)
    return findUpsStatus(reading) ? reading : undefined
  }
  return (await pollUntil(readAgain, { intervalMs: 1000, timeoutMs: upsAnswerTimeoutMs })) ?? reading
}

async function remember(
  context: ShutdownContext,
  earlier: ShutdownRecord | undefined,
  ups: UpsReading,
): Promise<Beginning> {
  const { proxmox, payload, job } = context
  const beganAtMs = Date.now()

  // Redis may have lost the steps of this job, and kept its record.
  if (earlier?.shown.job === job.id && earlier.phase !== 'stopping') throw new EndedEarly('stale')

  const status = await proxmox.clusterStatus()
  const lacksQuorum = status.cluster?.quorate === false
  if (lacksQuorum && payload.orderedBy === 'person' && !isPowerEnding(ups)) {
    throw new UserError('no-quorum', { cluster: job.cluster })
  }

  // The switch of the cluster network may have gone with the mains, while each node still answers at its own address.
  const answering = lacksQuorum ? await proxmox.reachableNodes({ wait: 'routine' }) : []
  const online = [...new Set([...listUpNodes(status.members), ...answering])]
  const readTime = (name: string) =>
    bestEffort(proxmox.nodeTime(name, { wait: 'routine' }), 'the clock of another node will do')
  const [survey, monitors, times] = await Promise.all([
    surveyGuests(context, online),
    readMonitorNodes(proxmox, online, { wait: 'routine' }),
    Promise.all(online.map(readTime)),
  ])

  // A person's request is stale if a node has booted since. The UPS rule's has just been confirmed by a new reading.
  if (payload.orderedBy === 'person') {
    await requireSameBoot(
      context,
      online.map((name) => ({ name, atSeconds: job.ordered.at })),
    )
  }

  const nodes = online.map((name) => ({ name, isCephMonitor: monitors.includes(name) }))
  await new ShutdownJob(context, await openRecord(context, earlier, { nodes, survey })).save()
  return {
    beganAtMs,
    nodes: online.map((name, index) => ({ name, atSeconds: times[index] ?? survey.atSeconds })),
    absentNodes: listAbsentNodes(status.members).filter((name) => !online.includes(name)),
    runningVmids: survey.running.map(({ vmid }) => vmid),
  }
}

async function stopGuests(shutdown: ShutdownJob, beginning: Beginning, route: HaRoute): Promise<StoppedGuests> {
  const { context, record } = shutdown
  const place = context.power.findOwnPlace(context.job.cluster)
  const nodeNames = beginning.nodes.map(({ name }) => name)
  const result: StoppedGuests = { leftVmids: [], waitedForPersonMs: 0, warnings: [] }

  for (let pass = 1; ; pass++) {
    const survey = await surveyGuests(context, nodeNames, record.guests)
    addLateGuests(record, survey, beginning.runningVmids)
    await shutdown.save()

    const running = survey.running.filter(({ vmid }) => place.kind !== 'guest' || vmid !== place.vmid)
    const givenUpVmids = new Set(result.leftVmids)
    const requestedVmids = new Set(
      record.guests.filter(({ stoppedAtSeconds }) => stoppedAtSeconds).map(({ vmid }) => vmid),
    )
    const hasBecomeStoppable = ({ vmid, sighting }: RunningGuest): boolean =>
      !requestedVmids.has(vmid) && takesRequests({ sighting })
    const due = running.filter(
      (guest) => (!givenUpVmids.has(guest.vmid) || hasBecomeStoppable(guest)) && canBeAsked(guest, route),
    )
    if (due.length === 0 || pass > maxPasses) {
      if (running.length > 0)
        result.warnings.push(context.translate('leftToNodes', { guests: joinGuestNames(running, context.strings) }))
      if (context.job.mayHaveActed) await closeEarlierQuestion(context)
      return { ...result, leftVmids: running.map(({ vmid }) => vmid) }
    }

    await shutdown.requireStillNeeded()
    const stopPass = () => new GuestStopper(shutdown, due, { route, pass, nodes: beginning.nodes }).run()
    const { leftVmids, waitedForPersonMs, warnings } = await context.runStep('guests', stopPass, pass + 1)
    result.leftVmids = [...result.leftVmids, ...leftVmids]
    result.waitedForPersonMs += waitedForPersonMs
    result.warnings.push(...warnings)
  }
}

/** An armed HA would answer the request by changing the state of a `disabled` resource, and drops it for one in `error`. */
function canBeAsked({ haRequest, isHaManaged, isInHaError }: RunningGuest, route: HaRoute): boolean {
  if (route === 'direct' || haRequest === undefined || haRequest === 'ignored') return true
  if (route === 'with-node' || isInHaError) return false
  return isHaManaged || haRequest === 'stopped'
}
