import type { InjectedFault } from './inject-fault.ts'
import type { Measurements } from './measure.ts'
import { maxBlindMs, type Snapshot, snapshotEveryMs } from './observe.ts'
import type { Drill, DrillContext } from './prepare.ts'

/** How a drill has left its node. */
export interface Restored {
  /** Seconds on Proxmox's clock. */
  at: number
  /** `back`: online, or connected to its storage again. `never-down`: it ignored the command to shut down. */
  node: 'back' | 'still-down' | 'never-down'
  /** The person who said that the node is handled, which ended the waiting. */
  by?: string
}

/** Seconds on Proxmox's clock, as all below. */
const maxShutdownSeconds = 20 * 60
/** The same if a crash hid whether the node was told to shut down. */
const maxUncertainShutdownSeconds = 60
/** A person is asked for help if the node is not back by then, and again every ten minutes. */
const bootSeconds = 3 * 60
const askAgainSeconds = 10 * 60
const maxWaitSeconds = 2 * 3600

/** How often the fault is undone again, and when the people on call are told: no node takes longer to boot. */
const nodeLimits = { retryMs: 30_000, incidentAfterSeconds: 30 * 60 }
const storageLimits = { retryMs: 10_000, incidentAfterSeconds: 3 * 60 }

/** Brings the node back. Runs however the measuring has ended. */
export async function restore(drill: Drill, fault: InjectedFault, measurements: Measurements): Promise<Restored> {
  const { context, observer } = drill
  const { step } = context
  // Stored: after a crash the node may be back, and nobody must wait for it to go down again.
  const isDown = await step('restore', () => waitUntilDown(drill, fault, measurements))
  if (!isDown) return { at: observer.clock.now(), node: 'never-down' }
  const isUndone = context.payload.kind === 'reboot' || (await undoFaultOnce(context))
  return step('restore', () => waitUntilBack(drill, !isUndone), 3)
}

/** Whether the node went down. If nobody can see the cluster it counts as down, so that it is powered on. */
async function waitUntilDown(
  { context, observer }: Drill,
  fault: InjectedFault,
  measurements: Measurements,
): Promise<boolean> {
  const { node, storage } = context.payload
  if (measurements.lostAt !== undefined || storage !== undefined) return true
  if (measurements.stop?.code === 'not-gone') return false
  const maxSeconds = fault.isCertain ? maxShutdownSeconds : maxUncertainShutdownSeconds
  let since: number | undefined
  let sawClusterAt = performance.now()
  const isDown = await context.until(
    async () => {
      const snapshot = await observer.takeSnapshot().catch(() => undefined)
      if (!snapshot) return performance.now() - sawClusterAt > maxBlindMs ? true : undefined
      sawClusterAt = performance.now()
      since ??= snapshot.now
      if (!snapshot.online.includes(node) || hasRebooted(snapshot, fault)) return true
      return snapshot.now - since > maxSeconds ? false : undefined
    },
    { everyMs: snapshotEveryMs, withinMs: maxShutdownSeconds * 1000 },
  )
  return isDown ?? false
}

/** Whether the node has booted since the fault. No snapshot may show it offline, as a reboot can be faster. */
export const hasRebooted = ({ bootedAt = 0 }: Snapshot, fault: InjectedFault): boolean => bootedAt > fault.from

/**
 * Waits until the node is back, and undoes the fault again and again: a node that was still shutting down ignores the first
 * time. Asks a person for help if that takes too long.
 */
async function waitUntilBack({ context, observer }: Drill, isPersonNeeded: boolean): Promise<Restored> {
  const { payload, drills, job, until } = context
  const limits = payload.storage === undefined ? nodeLimits : storageLimits
  const startedAt = performance.now()
  let undoneAt = startedAt
  let needsPerson = isPersonNeeded
  let since: number | undefined
  let now = 0
  let timesAsked = 0
  let isLate = false
  const end = await until(
    async (): Promise<Restored | undefined> => {
      const snapshot = await observer.takeSnapshot().catch(() => undefined)
      if (snapshot) {
        now = snapshot.now
        since ??= now
        if (isBack(payload, snapshot, since)) return { at: now, node: 'back' }
      }
      const by = await drills.handledBy(job.id)
      if (by !== undefined) return { at: now, node: 'still-down', by }
      // While nobody can see the cluster, our own clock counts.
      const waited = Math.max(now - (since ?? now), (performance.now() - startedAt) / 1000)
      if (waited > maxWaitSeconds) return { at: now, node: 'still-down' }
      if (performance.now() - undoneAt > limits.retryMs) {
        undoneAt = performance.now()
        needsPerson = !(await undoFault(context))
      }
      // A node that reboots comes back by itself, even if nothing but a person can power it on.
      const isHelpNeeded = waited > bootSeconds || (needsPerson && payload.kind !== 'reboot')
      const timesToAsk = isHelpNeeded ? Math.floor(waited / askAgainSeconds) + 1 : 0
      if (timesToAsk > timesAsked) {
        await askForHelp(context, timesToAsk, { hasFailed: needsPerson, isReminder: timesAsked > 0 })
        timesAsked = timesToAsk
      }
      if (!isLate && waited > limits.incidentAfterSeconds) {
        await context.endExpectation({ succeeded: false })
        isLate = true
      }
      return undefined
    },
    { everyMs: snapshotEveryMs, withinMs: maxWaitSeconds * 1000 },
  )
  return end ?? { at: now, node: 'still-down' }
}

/** Whether the node is online, or has reported since the fault was undone that it reaches its storage. */
function isBack({ node, storage }: DrillContext['payload'], snapshot: Snapshot, since: number): boolean {
  if (storage === undefined) return snapshot.online.includes(node)
  return snapshot.storage?.active === true && snapshot.storage.at >= since
}

/** Undoes the fault by whatever can do it; harmless if the node is back. False: only a person can, or a device failed. */
export async function undoFault({ payload, drills, proxmox }: DrillContext): Promise<boolean> {
  const { node, kind, storage } = payload
  const { restore: means } = drills.means(node)
  try {
    if (kind === 'network' || storage !== undefined) await drills.network(node, 'up', storage)
    if (storage !== undefined) return true
    if (means === 'wake') await proxmox.wakeHost(node, { avoid: [node] })
    else if (means !== 'person') await drills.power(node, 'on')
  } catch {
    return false
  }
  return means !== 'person'
}

/** The same with an entry in the audit trail, and not again after a crash. */
export async function undoFaultOnce(context: DrillContext): Promise<boolean> {
  const { node, storage } = context.payload
  let isDone = true
  const send = async () => {
    isDone = await undoFault(context)
  }
  const call = storage === undefined ? `power ${node} on` : `storage ${storage} @ ${node} on`
  await context.change('restore', { call, id: node, isDone: async () => false, send, showsWithinMs: 0 }, 2)
  return isDone
}

/** Asked again, it writes a new line; after a crash it edits the same line. */
async function askForHelp(
  { payload, job, says, say, drills }: DrillContext,
  times: number,
  { hasFailed, isReminder }: { hasFailed: boolean; isReminder: boolean },
): Promise<void> {
  const { node, storage } = payload
  await drills.noteHelpAsked(job.id)
  const values = { node, storage, minutes: ((times - 1) * askAgainSeconds) / 60 }
  const title = storage !== undefined ? 'giveBack' : times === 1 ? 'person' : 'personAgain'
  const { restore: means } = drills.means(node)
  const attempt = hasFailed && means === 'wake' ? 'refused' : means
  const how = storage !== undefined ? say('giveBackText', values) : say(`how-${attempt}`, values)
  const text = `${how} ${say('personText')}`
  await says(`person.${times}`, { title: say(title, values), state: 'waiting', text }, { isReminder })
}
