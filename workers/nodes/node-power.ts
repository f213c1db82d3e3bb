/**
 * The worker for `node shutdown` and `node reboot`.
 *
 * Proxmox starts no task for these commands, and the node stops responding. So we ask another cluster member, if there
 * is one, whether the node is offline or is back with a later boot time. The job runs in these phases:
 * 1. Predict the cluster events that the outage will cause, so that they don't raise alerts.
 * 2. For a reboot, set Ceph's `noout` flag if needed, so that Ceph doesn't rebuild the data on the node's disks.
 * 3. Send the command, and wait for the node to go down.
 * 4. For a shutdown, confirm it with the node's BMC (management controller) if it has one, and wait for HA to recover
 *    the guests on other nodes. For a reboot, wait for the node to return, and clear `noout`.
 *
 * After a crash, the job must not reboot the node a second time, so it stores the time before sending the command. If
 * the node is down, we treat the command as sent. If it has booted since that time, a reboot is complete and a shutdown
 * fails. If the command may have been sent, we first wait up to five minutes for the node to go down.
 */
import { z } from 'zod'
import { reducesCopies } from '../../src/cluster/ceph/loss.ts'
import {
  cleanUpNoout,
  listNooutLeftovers,
  nooutPermission,
  nooutTexts,
  releaseNoout,
  setNoout,
} from '../../src/cluster/ceph/noout.ts'
import { lossErrors } from '../../src/cluster/ceph/texts.ts'
import { readConditions } from '../../src/cluster/guests/guest-states.ts'
import { vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { readNodeStop, requireCephAllowsStop } from '../../src/cluster/ha/node-stop.ts'
import {
  describePresence,
  hasBootedSince,
  listWorkersForAbsentNode,
  mayHaveArrived,
  sendPowerCommand,
} from '../../src/cluster/hosts/node-presence.ts'
import { askNode, isOnlyWayIn, waitForPowerOff } from '../../src/cluster/hosts/node-probe.ts'
import { lacksApi, readNodeState } from '../../src/cluster/hosts/node-state.ts'
import { requireBoot } from '../../src/cluster/nodes/boot.ts'
import { Unavailable, UserError } from '../../src/core/errors.ts'
import { bootLimitMs } from '../../src/core/evidence/node-boot.ts'
import { isAlive, judgeLiveness, type Liveness } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { interpolate } from '../../src/core/language.ts'
import { describeReason, known, observe, type Reason, unobserved } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker, type RunContext, type WorkerStrings } from '../../src/core/worker.ts'
import { expectNodeLoss } from '../../src/features/incidents/separate-expected.ts'

/**
 * The iteration numbers for results that reuse another step's name. Running jobs have stored them, so don't change
 * them.
 */
const iterations = { startTime: 2, powerOff: 2 }

/** How long to wait for the node to go down. Its guests shut down first, or migrate under HA's `migrate` policy. */
const downTimeoutMs = 3600_000
/**
 * How long to wait for the node to return. An alert goes out after `bootLimitMs`, and we keep waiting so that a user
 * has time to power the node on.
 */
const returnTimeoutMs = 2 * bootLimitMs
/**
 * After a crash, how long to wait for the node to go down before resending the command. Guests may still be stopping.
 */
const appearTimeoutMs = 300_000
/** How much longer than predicted HA may take to recover the guests. */
const recoverySlackSeconds = 60
/** How long the node may keep responding after it has left the cluster. Corosync is among the last services to stop. */
const silentTimeoutMs = 120_000

export default defineWorker({
  payload: z.object({
    node: z.string(),
    action: z.enum(['shutdown', 'reboot']),
    /** Set if there is no other node that could report this node's state. */
    lone: z.boolean(),
  }),
  permissions: [
    readPermissions.cluster,
    readPermissions.storages,
    { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] },
    nooutPermission,
  ],
  locks: ({ node }) => ['ha', `node:${node}`],
  sharesLocksWith: listWorkersForAbsentNode,
  text: {
    en: {
      steps: {
        predict: 'Predict the impact',
        noout: nooutTexts.en.noout,
        act: 'Send the command',
        down: 'Wait until it is off',
        recovered: 'Wait until HA has recovered its guests on other nodes',
        back: 'Wait until it is back in the cluster',
        redundancy: nooutTexts.en.redundancy,
      },
      done: 'Node {node}: {now}',
      strings: {
        off: 'off, confirmed by its BMC',
        left: 'offline, and no longer answers',
        stillOn: 'offline, but still on',
        checkConsole: '{node} may still run guests. Check its console before you cut its power.',
        recoveryUnknown: 'It is unknown whether HA has recovered {name}: {reason}',
        offAlone: 'no longer answers',
        back: 'rebooted, {votes} of {expected} votes present',
        wake: 'To power it on: node wake {node}',
        notRecovered: 'HA has not recovered {name} on another node. See: why {guest}',
      },
      errors: {
        'booted-since': {
          says: 'Node {node} has booted again since this shutdown was ordered. No other command was sent.',
          hint: 'node shutdown {node}',
        },
        ...lossErrors.en,
        'still-up': { says: 'Node {node} is still running one hour after the command.', hint: 'node list' },
        'not-back': { says: 'Node {node} went down and has not come back.', hint: 'node wake {node}' },
      },
    },
    es: {
      steps: {
        predict: 'Prever el impacto',
        noout: nooutTexts.es.noout,
        act: 'Enviar la orden',
        down: 'Esperar a que se apague',
        recovered: 'Esperar a que HA recupere sus guests en otros nodos',
        back: 'Esperar a que vuelva al clúster',
        redundancy: nooutTexts.es.redundancy,
      },
      done: 'Nodo {node}: {now}',
      strings: {
        off: 'apagado, confirmado por su BMC',
        left: 'fuera de línea, y ya no responde',
        stillOn: 'fuera de línea, pero sigue encendido',
        checkConsole: 'Puede que {node} aún ejecute guests. Revisa su consola antes de cortarle la energía.',
        recoveryUnknown: 'No se sabe si HA recuperó {name}: {reason}',
        offAlone: 'ya no responde',
        back: 'reiniciado, {votes} de {expected} votos presentes',
        wake: 'Para encenderlo: node wake {node}',
        notRecovered: 'HA no ha recuperado {name} en otro nodo. Mira: why {guest}',
      },
      errors: {
        'booted-since': {
          says: 'El nodo {node} arrancó otra vez desde que se pidió apagarlo. No se envió otra orden.',
          hint: 'node shutdown {node}',
        },
        ...lossErrors.es,
        'still-up': { says: 'El nodo {node} sigue encendido una hora después de la orden.', hint: 'node list' },
        'not-back': { says: 'El nodo {node} se apagó y no ha vuelto.', hint: 'node wake {node}' },
      },
    },
  },
  async run(context) {
    const { payload, job, proxmox, runStep, applyOnce, pollUntil, translate, expectChanges, signal, userError } =
      context
    const { node, action } = payload

    const prediction = await runStep('predict', () => predictImpact(proxmox, payload, signal))
    // Store the time before the command, so that after a crash we can tell whether the node has rebooted since. If
    // Redis has lost that step, use the signed time of the user's request instead.
    const readStartTime = async () => (job.mayHaveActed ? job.ordered.at : await proxmox.nodeTime(job.ordered.node))
    const startTime = await runStep('predict', readStartTime, iterations.startTime)
    const command = { node, action, since: { node: job.ordered.node, at: startTime } }

    const readState = async () => {
      const state = await readNodeState(proxmox, node, { isAlone: payload.lone || prediction.isOnlyWayIn })
      const hasRebooted = state.uptime !== undefined && (await hasBootedSince(proxmox, command, state.uptime))
      if (hasRebooted && action === 'shutdown') throw userError('booted-since', { node })

      return { ...state, hasRebooted, isDown: hasRebooted || !isAlive(state.liveness) }
    }

    const waitForState = (isReached: (state: Awaited<ReturnType<typeof readState>>) => boolean, timeoutMs: number) => {
      const checkState = async () => {
        const state = await readState()
        return isReached(state) ? state : undefined
      }
      return pollUntil(checkState, { intervalMs: 2000, timeoutMs })
    }

    const nooutOwner = action === 'reboot' && prediction.stopsOsds ? await setNoout(context) : 'nobody'
    // Both calls suppress alerts for the predicted events. `expectOutage` keeps doing so for a while after the job
    // fails, because a command that has been sent can't be taken back.
    const expectOutage = (forMs: number) => expectChanges(prediction.changes, { forMs, afterFailureMs: bootLimitMs })
    const expectUntilJobEnds = (forMs: number) => expectChanges(prediction.changes, { forMs })
    await expectUntilJobEnds(downTimeoutMs)

    let mayBeSent = job.mayHaveActed
    const delivery = await applyOnce('act', {
      call: `POST /nodes/${node}/status`,
      id: `${action} ${node}`,
      async isDone() {
        // If an earlier attempt told the node to go down, some requests fail until it is off. Wait until it is down or
        // a cluster member responds.
        const awaitedState = mayBeSent
          ? await waitForState(({ isDown, seenBy }) => isDown || seenBy !== undefined, downTimeoutMs)
          : undefined
        const state = awaitedState ?? (await readState())

        // Don't guess if the node may already be booting again, or if perhaps only this process can't reach it.
        const isUncertain = lacksApi(state) || (state.seenBy === undefined && !mayBeSent)
        if (isUncertain) throw new Unavailable('node-unreachable', { service: `Proxmox ${job.cluster}` })
        return state.isDown
      },
      async send() {
        // Check Ceph again, because a resumed job or a child job may have been planned long ago.
        if (prediction.needsCephCheck) await requireCephAllowsStop(proxmox, node, job.language, { signal })

        mayBeSent = true
        await expectOutage(downTimeoutMs)
        await sendPowerCommand(context, command, () => proxmox.hostPower(node, action)).catch(async (error) => {
          if (!mayHaveArrived(error)) await expectUntilJobEnds(downTimeoutMs)
          throw error
        })
      },
      appearTimeoutMs,
    })

    await expectOutage(downTimeoutMs)
    const { seenBy } = await runStep('down', async () => {
      const state = await waitForState(({ isDown }) => isDown, downTimeoutMs)
      if (!state) throw userError('still-up', { node })
      return { seenBy: state.seenBy }
    })

    if (action === 'shutdown') {
      const power = await runStep('down', () => waitUntilOff(context, node), iterations.powerOff)
      const unrecovered = await runStep('recovered', () => waitForRecovery(context, node, prediction))

      const warnings = unrecovered.map(({ name, sid, unread }) =>
        unread
          ? translate('recoveryUnknown', { name, reason: describeReason(unread, job.language) })
          : translate('notRecovered', { name, guest: vmidOfSid(sid) }),
      )
      const verified = known(power)
      if (power === 'has-power') {
        return {
          verified,
          values: { node, now: translate('stillOn') },
          warnings: [translate('checkConsole', { node }), ...warnings],
        }
      }

      // If the node was already offline, we never told it to shut down, so it may still be running guests.
      const gotNoCommand = delivery !== 'made' && !mayBeSent
      if (gotNoCommand && power !== 'powered-off') warnings.push(translate('checkConsole', { node }))

      const offlineTextKey = seenBy === undefined ? 'offAlone' : 'left'
      const now = translate(power === 'powered-off' ? 'off' : offlineTextKey)
      const needsPerson = (await context.powerDevices.listUnwakeableNodes(job.cluster, [node])).includes(node)
      const powerOnHint = needsPerson
        ? interpolate(context.strings.ha.outlook.powerOnByHand, { node })
        : translate('wake', { node })
      return { verified, values: { node, now }, fields: [{ name: node, value: powerOnHint }], warnings }
    }

    await expectOutage(bootLimitMs)
    const rebootOutcome = await runStep('back', async () => {
      const state = await waitForState(
        ({ online, quorate, hasRebooted }) => online && quorate && hasRebooted,
        returnTimeoutMs,
      )
      if (!state && lacksApi(await readState())) throw new UserError('node-without-api', { node })
      if (!state) throw userError('not-back', { node })

      await expectOutage(bootLimitMs)
      await requireBoot(context, node)
      return { values: { node, now: translate('back', { votes: state.votes, expected: state.expected }) } }
    })

    await expectUntilJobEnds(bootLimitMs)
    const ceph = await releaseNoout(context, nooutOwner)
    // Set `summary` to hide the plan's fields, such as the votes without this node. They only applied during the
    // outage.
    return { verified: known(rebootOutcome), ...rebootOutcome, ...ceph, summary: { fields: ceph.fields } }
  },
  cleanUp: cleanUpNoout,
  /** Assumes that the command was already sent if the node is down, or has booted since the user's request. */
  async hasActed({ payload, job, proxmox }) {
    const { uptime, liveness } = await readNodeState(proxmox, payload.node, { isAlone: payload.lone })
    if (uptime === undefined) return !isAlive(liveness)
    return hasBootedSince(proxmox, { node: payload.node, since: job.ordered }, uptime)
  },
  appearTimeoutMs,
  async leftovers({ payload, job, proxmox, results }) {
    return [
      await describePresence(proxmox, payload.node, results, job.language),
      ...(await listNooutLeftovers(proxmox, results, job.language)),
    ]
  },
})

/** Predicts what taking the node down will cause, such as cluster events, HA recoveries and stopped Ceph OSDs. */
async function predictImpact(
  proxmox: ProxmoxWriterPort,
  { node, action }: { node: string; action: 'shutdown' | 'reboot' },
  signal: AbortSignal,
) {
  const [{ snapshot, impact, cephLoss }, isOnlyWay] = await Promise.all([
    readNodeStop(proxmox, { node, kind: action }, signal),
    isOnlyWayIn(proxmox, node, signal),
  ])

  const staysOff = action === 'shutdown'
  const recovering = impact.predictions.filter(({ outcome }) => outcome === 'moves')
  return {
    changes: expectNodeLoss(impact, { staysOff, isOnlyWayIn: isOnlyWay }),
    // Whether we lose all access to the cluster while this node is down.
    isOnlyWayIn: isOnlyWay,
    needsCephCheck: cephLoss.verdict !== 'no-ceph' && hasSecondNode(snapshot.status.members),
    stopsOsds: reducesCopies(cephLoss),
    recovering: isOnlyWay || !staysOff ? [] : recovering.map(({ sid, name }) => ({ sid, name })),
    recoveryMs: (impact.down.to + recoverySlackSeconds) * 1000,
  }
}

type WaitContext = Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'powerDevices' | 'pollUntil'>

/**
 * Waits until the node stops responding and its BMC, if any, reports it off. Returns `has-power` if it stays on.
 * Leaving the cluster doesn't prove that a node is off, since it may only have lost its cluster network.
 */
async function waitUntilOff(context: WaitContext, node: string): Promise<Liveness | 'has-power'> {
  // This request lets the client find out which API endpoint belongs to the node.
  await context.proxmox.otherStatuses([node], { wait: 'probe' })

  const checkSilence = async () => {
    const answer = await askNode(context.proxmox, node, { onlyNode: node, wait: 'probe' })
    return isAlive(judgeLiveness(answer)) ? undefined : 'silent'
  }
  const silence = await context.pollUntil(checkSilence, { intervalMs: 1000, timeoutMs: silentTimeoutMs })
  return silence ? waitForPowerOff(context, node) : 'has-power'
}

interface RecoveringGuest {
  sid: string
  name: string
  /** Why the guest's state couldn't be read, if it couldn't. */
  unread?: Reason
}

/**
 * Waits for the guests to be working on other nodes, and returns those that aren't by the timeout. We check the guests
 * themselves, because HA reports `started` too early.
 */
async function waitForRecovery(
  { proxmox, pollUntil }: WaitContext,
  node: string,
  { recovering, recoveryMs }: { recovering: RecoveringGuest[]; recoveryMs: number },
): Promise<RecoveringGuest[]> {
  if (recovering.length === 0) return []

  const vmids = recovering.map(({ sid }) => vmidOfSid(sid))
  let pending = recovering
  const checkRecovered = async () => {
    const guests = await observe(readConditions(proxmox, vmids))
    pending = recovering.flatMap((guest) => {
      if (!guests.isKnown) return [{ ...guest, unread: guests.reason }]

      const reading = guests.value.get(vmidOfSid(guest.sid))
      if (!reading || reading.node === node) return [guest]
      if (reading.condition === 'unknown') return [{ ...guest, unread: unobserved('no-answer').reason }]
      return reading.condition === 'works' ? [] : [guest]
    })
    return pending.length === 0 ? 'recovered' : undefined
  }
  await pollUntil(checkRecovered, { intervalMs: 2000, timeoutMs: recoveryMs })
  return pending
}
