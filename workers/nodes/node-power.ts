import { z } from 'zod'
import { reducesCopies } from '../../src/cluster/ceph/loss.ts'
import {
  cleanUpNoout,
  listNooutLeftovers,
  nooutNeed,
  nooutTexts,
  releaseNoout,
  setNoout,
} from '../../src/cluster/ceph/noout.ts'
import { lossRefusals } from '../../src/cluster/ceph/texts.ts'
import { readNodeStop, requireCephAllowsStop } from '../../src/cluster/ha/node-stop.ts'
import {
  describePresence,
  hasBootedSince,
  listWorkersForAbsentNode,
  mayHaveArrived,
  sendPowerCommand,
} from '../../src/cluster/nodes/node-presence.ts'
import { readNodeState } from '../../src/cluster/nodes/node-state.ts'
import { Refused, Unavailable } from '../../src/core/errors.ts'
import { fill } from '../../src/core/language.ts'
import { reads } from '../../src/core/needs.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { isOnlyWayIn } from '../../src/features/drills/predict.ts'
import { expectNodeLoss } from '../../src/features/incidents/separate-expected.ts'

/** Guests have time to shut down, and with the policy `migrate` all of them migrate first. */
const downWithinMs = 3600_000
/** Servers need minutes to boot. */
const backWithinMs = 1800_000
/** A longer boot sends an alert, although the job keeps waiting. */
const bootsWithinMs = 900_000
/** After a crash the command is not repeated while guests are still shutting down. */
const showsWithinMs = 300_000
/** HA may take this much longer than predicted. */
const slackSeconds = 60

/**
 * Shuts a node down or reboots it. Proxmox starts no task for this, so another member shows the result: the node is
 * offline, or back with a later boot time.
 */
export default defineWorker({
  payload: z.object({
    node: z.string(),
    action: z.enum(['shutdown', 'reboot']),
    /** There is no other node to ask. */
    lone: z.boolean(),
  }),
  needs: [reads.cluster, reads.storages, { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] }, nooutNeed],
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
      words: {
        off: 'off, confirmed by {seen}',
        offAlone: 'no longer answers',
        back: 'rebooted, {votes} of {expected} votes present',
        wake: 'To power it on: node wake {node}',
        notRecovered: 'HA has not started {name} on another node. See: why {guest}',
      },
      refusals: {
        'booted-since': {
          says: 'Node {node} has booted again since this shutdown was ordered. No other command was sent.',
          hint: 'node shutdown {node}',
        },
        ...lossRefusals.en,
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
      words: {
        off: 'apagado, confirmado por {seen}',
        offAlone: 'ya no responde',
        back: 'reiniciado, {votes} de {expected} votos presentes',
        wake: 'Para encenderlo: node wake {node}',
        notRecovered: 'HA no ha iniciado {name} en otro nodo. Mira: why {guest}',
      },
      refusals: {
        'booted-since': {
          says: 'El nodo {node} arrancó otra vez desde que se pidió apagarlo. No se envió otra orden.',
          hint: 'node shutdown {node}',
        },
        ...lossRefusals.es,
        'still-up': { says: 'El nodo {node} sigue encendido una hora después de la orden.', hint: 'node list' },
        'not-back': { says: 'El nodo {node} se apagó y no ha vuelto.', hint: 'node wake {node}' },
      },
    },
  },
  async run(context) {
    const { payload, job, proxmox, step, change, until, say, expectChanges, signal } = context
    const { node, action } = payload

    const expected = await step('predict', () => predictImpact(proxmox, payload, signal))
    // After a crash this shows whether the node has rebooted. If Redis has lost it, the signed time of the order counts.
    const readStartTime = async () => (job.mayHaveActed ? job.ordered.at : await proxmox.nodeTime(job.ordered.node))
    const startTime = await step('predict', readStartTime, 2)
    const command = { node, action, since: { node: job.ordered.node, at: startTime } }

    const readState = async () => {
      const state = await readNodeState(proxmox, node, { isAlone: payload.lone || expected.isOnlyWayIn })
      const hasRebooted = state.uptime !== undefined && (await hasBootedSince(proxmox, command, state.uptime))
      if (hasRebooted && action === 'shutdown') throw new Refused('booted-since', { node })

      const isUp = state.online || state.lacksApi
      return { ...state, hasRebooted, isDown: hasRebooted || !isUp }
    }

    const waitFor = (isReached: (state: Awaited<ReturnType<typeof readState>>) => boolean, withinMs: number) => {
      const checkState = async () => {
        const state = await readState()
        return isReached(state) ? state : undefined
      }
      return until(checkState, { everyMs: 2000, withinMs })
    }

    const nooutOwner = action === 'reboot' && expected.stopsOsds ? await setNoout(context) : 'nobody'
    const expectOutage = (forMs: number) => expectChanges(expected.changes, { forMs, afterFailureMs: bootsWithinMs })
    const expectWhileRunning = (forMs: number) => expectChanges(expected.changes, { forMs })
    await expectWhileRunning(downWithinMs)

    let isSent = job.mayHaveActed
    await change('act', {
      call: `POST /nodes/${node}/status`,
      id: `${action} ${node}`,
      async isDone() {
        // A node that an earlier attempt has told to go down fails some reads until it is off.
        const awaitedState = isSent ? await waitFor(() => true, downWithinMs) : undefined
        const { isDown, lacksApi, seenBy } = awaitedState ?? (await readState())

        // It may be starting again already, or only this process cannot reach it.
        const isUncertain = lacksApi || (seenBy === undefined && !isSent)
        if (isUncertain) throw new Unavailable('node-unreachable', { service: `Proxmox ${job.cluster}` })
        return isDown
      },
      async send() {
        // A job that is resumed, or is a part of another, was planned long before this moment.
        if (expected.needsCephCheck) await requireCephAllowsStop(proxmox, node, job.language, { signal })

        isSent = true
        await expectOutage(downWithinMs)
        await sendPowerCommand(context, command, () => proxmox.hostPower(node, action)).catch(async (error) => {
          if (!mayHaveArrived(error)) await expectWhileRunning(downWithinMs)
          throw error
        })
      },
      showsWithinMs,
    })

    await expectOutage(downWithinMs)
    const { seenBy } = await step('down', async () => {
      const state = await waitFor(({ isDown }) => isDown, downWithinMs)
      if (!state) throw new Refused('still-up', { node })
      return { seenBy: state.seenBy }
    })

    if (action === 'shutdown') {
      const unrecoveredGuests = await step('recovered', async () => {
        let pendingGuests = expected.recovering
        const checkRecovered = async () => {
          if (pendingGuests.length > 0) {
            pendingGuests = await listUnrecovered(proxmox, node, pendingGuests).catch(() => pendingGuests)
          }
          return pendingGuests.length === 0 ? true : undefined
        }
        await until(checkRecovered, { everyMs: 2000, withinMs: expected.recoveryMs })
        return pendingGuests
      })

      const now = seenBy === undefined ? say('offAlone') : say('off', { seen: seenBy })
      const warnings = unrecoveredGuests.map(({ name, sid }) =>
        say('notRecovered', { name, guest: sid.replace(/^.*:/, '') }),
      )

      const needsPerson = (await context.drills.listManualPowerNodes(job.cluster)).includes(node)
      const powerOnHint = needsPerson ? fill(context.words.ha.outlook.powerOnByHand, { node }) : say('wake', { node })
      return { values: { node, now }, fields: [{ name: node, value: powerOnHint }], warnings }
    }

    await expectOutage(bootsWithinMs)
    const back = await step('back', async () => {
      const state = await waitFor(({ online, quorate, hasRebooted }) => online && quorate && hasRebooted, backWithinMs)
      if (state) return { values: { node, now: say('back', { votes: state.votes, expected: state.expected }) } }

      const { lacksApi } = await readState()
      if (lacksApi) throw new Refused('node-without-api', { node })
      throw new Refused('not-back', { node })
    })

    await expectWhileRunning(bootsWithinMs)
    return { ...back, ...(await releaseNoout(context, nooutOwner)) }
  },
  cleanUp: cleanUpNoout,
  async hasActed({ payload, job, proxmox }) {
    const { uptime, lacksApi } = await readNodeState(proxmox, payload.node, { isAlone: payload.lone })
    if (uptime === undefined) return !lacksApi
    return hasBootedSince(proxmox, { node: payload.node, since: job.ordered }, uptime)
  },
  showsWithinMs,
  async leftovers({ payload, job, proxmox, results }) {
    return [
      await describePresence(proxmox, payload.node, results, job.language),
      ...(await listNooutLeftovers(proxmox, results, job.language)),
    ]
  },
})

/** The events and recoveries that the job expects, so that they send no alerts. */
async function predictImpact(
  proxmox: ProxmoxWriterPort,
  { node, action }: { node: string; action: 'shutdown' | 'reboot' },
  signal: AbortSignal,
) {
  const [{ site, impact, cephLoss }, isOnlyWay] = await Promise.all([
    readNodeStop(proxmox, { node, kind: action }, signal),
    isOnlyWayIn(proxmox, node, signal),
  ])

  const staysOff = action === 'shutdown'
  const recovering = impact.predictions.filter(({ outcome }) => outcome === 'moves')
  return {
    changes: expectNodeLoss(impact, { staysOff, isOnlyWayIn: isOnlyWay }),
    isOnlyWayIn: isOnlyWay,
    needsCephCheck: cephLoss.verdict !== 'no-ceph' && site.status.members.length > 1,
    stopsOsds: reducesCopies(cephLoss),
    recovering: isOnlyWay || !staysOff ? [] : recovering.map(({ sid, name }) => ({ sid, name })),
    recoveryMs: (impact.down.to + slackSeconds) * 1000,
  }
}

/** Lists those of the guests that HA has not started on another node yet. */
async function listUnrecovered(
  proxmox: ProxmoxWriterPort,
  node: string,
  recovering: readonly { sid: string; name: string }[],
) {
  const entries = await proxmox.haStatus({ avoid: [node] })
  const startedElsewhere = entries.filter((entry) => entry.node !== node && entry.state === 'started')
  return recovering.filter(({ sid }) => !startedElsewhere.some((entry) => entry.sid === sid))
}
