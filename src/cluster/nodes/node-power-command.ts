/**
 * The shared definition of the `node shutdown` and `node reboot` commands. It only builds the plan; the `node-power`
 * worker sends the request.
 *
 * Before the user confirms, the plan shows whether the other nodes keep quorum and what HA will do with each guest,
 * which depends on the cluster's shutdown policy. It also warns if Quorum itself runs on the node, or if there is no
 * way to power the node on again.
 *
 * We reject the command if it would endanger the data in Ceph, or if the guard (`guard/node-guard.ts`) would reject it.
 * The other consequences are just warnings, because an admin may intend them.
 */

import { z } from 'zod'
import { asDetail } from '../../core/cards/marks.ts'
import { withSummary } from '../../core/cards/plan-summary.ts'
import {
  type Command,
  type DeclaredWorker,
  defineCommand,
  type Example,
  type Phrases,
  planJob,
} from '../../core/command.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../core/evidence/second-node.ts'
import { findNode, readResources } from '../../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Strings } from '../../core/ports.ts'
import { arg } from '../../core/values/args.ts'
import { wholeNode } from '../../core/work/subjects.ts'
import type { JobRequest } from '../../core/worker.ts'
import { lossFields, requireSafeLoss } from '../ceph/loss.ts'
import { lossErrors } from '../ceph/texts.ts'
import { describePrediction, readPlacementAhead } from '../guests/prediction.ts'
import { hasNoWayOut, readNodeStop } from '../ha/node-stop.ts'
import type { Impact, Prediction } from '../ha/prediction/impact.ts'
import { outcomeTones } from '../ha/prediction/impact-card.ts'
import { describeQuorum } from '../ha/prediction/outlook.ts'
import { listStoppedParts, locateQuorumIn } from '../ha/prediction/own-loss.ts'
import { hasLoweredVotes } from '../ha/prediction/quorum-outcome.ts'
import { describeQdevice } from '../hosts/describe-qdevice.ts'
import { previewNodeStop, refuseUnsafeStop, requireBotOutlivesNode } from './guard/preview.ts'
import { describeReplication, withoutLostWrites } from './guard/replicas.ts'
import { describeTaskWait, isFreeOfTasks } from './guard/running-tasks.ts'
import { nodeGuardTexts } from './guard/texts.ts'
import { hasPowerDevice } from './power-device.ts'
import { isPlainRecovery, summarizeRecoveries } from './stop-summary.ts'

type Action = 'shutdown' | 'reboot'

/** The words in which the two commands differ. */
interface Wording {
  text: Record<Language, { summary: string; act: string; aliases: readonly string[] }>
  phrases: Phrases
  examples: readonly Example[]
}

/**
 * The errors of `node shutdown`. The hint also suggests `cluster shutdown`, because Ceph can be stopped as a whole even
 * when it can't safely lose another node.
 */
const shutdownErrors = defineTexts({
  en: {
    'ceph-unsafe': {
      ...lossErrors.en['ceph-unsafe'],
      hint: 'See `ceph status`. To switch off all nodes: `cluster shutdown`',
    },
  },
  es: {
    'ceph-unsafe': {
      ...lossErrors.es['ceph-unsafe'],
      hint: 'Mira `ceph status`. Para apagar todos los nodos: `cluster shutdown`',
    },
  },
})

const listGuests = (guests: readonly { name: string; sid: string }[]): string =>
  guests.map(({ name, sid }) => `${name} (${sid})`).join(', ')

/**
 * Builds the `node shutdown` or `node reboot` command. Its plan shows the effect on quorum and on each guest, and warns
 * about anything that can't be undone from the chat.
 * @param worker The `node-power` worker.
 */
export function nodePowerCommand(
  worker: DeclaredWorker & { job(order: { node: string; action: Action; lone: boolean }): JobRequest },
  action: Action,
  { text, phrases, examples }: Wording,
): Command {
  const errors = action === 'shutdown' ? shutdownErrors : lossErrors

  return defineCommand({
    role: 'admin',
    risk: 'endangers',
    // Declares that this changes the node and its guests, which decides what other work it has to wait for.
    subjects: wholeNode,
    permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
    workers: [worker],
    args: z.object({ node: arg.node() }),
    positionals: ['node'],
    text: {
      en: {
        ...text.en,
        args: { node: 'The node' },
        errors: { ...errors.en, ...nodeGuardTexts.en.errors },
      },
      es: {
        ...text.es,
        args: { node: 'El nodo' },
        errors: { ...errors.es, ...nodeGuardTexts.es.errors },
      },
    },
    phrases,
    examples,
    async plan({ args, proxmox, cluster, strings, services, caller, signal }) {
      const { power } = strings.hosts
      // Start the requests that the prediction needs now, so that they run while we look up the node.
      readPlacementAhead(proxmox, signal)
      const { nodes } = await readResources(proxmox, signal)
      const node = findNode(nodes, args.node, cluster).name
      const otherNodes = nodes.filter((member) => member.name !== node && isUp(member)).map(({ name }) => name)

      const [{ snapshot, impact, cephLoss, objections }, wakeAddress, preview] = await Promise.all([
        readNodeStop(proxmox, { node, kind: action }, signal),
        bestEffort(proxmox.wakeAddress(node, { signal }), 'without an address the plan warns'),
        previewNodeStop(proxmox, { node, kind: action }, { signal }),
      ])
      if (objections.includes('ceph-unsafe')) requireSafeLoss(cephLoss, caller.language)
      refuseUnsafeStop(preview, caller.language)
      const { tasks, replicated } = preview

      // Work out what would stop, and whether the node could be powered on again.
      const { after } = impact
      const predictions = impact.predictions.map(withoutLostWrites)
      const quorumLocation = await locateQuorumIn(snapshot, services.power, cluster)
      const stoppedQuorumParts = listStoppedParts(quorumLocation, impact).map((part) =>
        part === 'bot' && quorumLocation.kind === 'guest' ? quorumLocation.guest.name : part,
      )
      await requireBotOutlivesNode(proxmox, preview, {
        stopsBot: stoppedQuorumParts.length > 0,
        language: caller.language,
        signal,
      })
      const canPowerOn = wakeAddress !== undefined || hasPowerDevice(services.powerDevices.powerControl(node))
      const hasOtherNodes = hasSecondNode(nodes)
      const policy = snapshot.options?.shutdownPolicy ?? 'conditional'

      const managedSids = new Set(snapshot.ha.managed.map(({ sid }) => sid))
      const isRunning = (sid: string) =>
        snapshot.ha.guests.some((guest) => sid.endsWith(`:${guest.vmid}`) && guest.status !== 'stopped')
      const stoppedWithoutHa = predictions.filter(({ sid }) => !managedSids.has(sid) && isRunning(sid))

      // Build the fields. If quorum keeps a margin, mention how to mark the node as off on purpose.
      const votes = describeVotes(impact, strings)
      const quorumFields = [
        votes,
        asDetail({ name: power.policy, value: `${policy}: ${strings.ha.policies[policy][action]}` }),
      ]
      if (action === 'shutdown' && after.margin)
        quorumFields.push({ name: strings.hosts.spare.label, value: interpolate(strings.hosts.spare.offer, { node }) })
      const haPredictions = predictions.filter(({ sid }) => managedSids.has(sid))
      const guestFields = haPredictions.map((prediction) => describeOutcome(prediction, strings))

      const guardFields = describeReplication(replicated, caller.language)
      if (!isFreeOfTasks(tasks))
        guardFields.unshift(await describeTaskWait(tasks, { work: services.work, cluster, language: caller.language }))

      // Collect the warnings about quorum, the guests and Quorum itself.
      const losesQuorum = objections.includes('quorum-lost')
      const usesLastSpareVote = after.quorate && after.margin === 0
      const qdeviceNote = describeQdevice(snapshot.voters.qdevice, caller.language)
      const staysOff = action === 'shutdown' && !canPowerOn

      const warnings: string[] = []
      if (!hasOtherNodes) warnings.push(action === 'shutdown' ? power.loneShutdown : power.lone)
      if (hasOtherNodes && !snapshot.options)
        warnings.push(interpolate(strings.ha.impact.card.unread, { what: 'datacenter.cfg' }))
      if (losesQuorum) warnings.push(power.quorumLost)
      if (objections.includes('quorum-unknown'))
        warnings.push(after.assumedNodes ? power.quorumAssumed : power.quorumUnknown)
      if (qdeviceNote) warnings.push(qdeviceNote.text)
      if (objections.includes('ha-no-target')) warnings.push(warnOfStrandedGuests(node, predictions, strings))
      if (hasOtherNodes && usesLastSpareVote) warnings.push(power.lastMargin)
      if (stoppedWithoutHa.length > 0)
        warnings.push(
          interpolate(hasOtherNodes ? power.outside : power.stopping, { guests: listGuests(stoppedWithoutHa) }),
        )
      if (stoppedQuorumParts.length > 0)
        warnings.push(interpolate(power.lives, { what: stoppedQuorumParts.join(', ') }))
      if (quorumLocation.kind === 'unknown')
        warnings.push(interpolate(strings.hosts.ownUnknown, { stated: quorumLocation.stated }))
      if (hasOtherNodes && staysOff) warnings.push(interpolate(power.noWake, { node }))

      // Collect the fields that the plan's short summary makes redundant.
      const replacedFields = guestFields.filter((_, index) => isPlainRecovery(haPredictions[index]!))
      // The `lastMargin` warning already says that one more failure would lose quorum.
      if (usesLastSpareVote && votes.tone === 'warning' && !hasLoweredVotes(impact.before)) replacedFields.push(votes)

      const isInCluster = hasOtherNodes && snapshot.status.cluster !== undefined
      const clusterFields = isInCluster ? [...quorumFields, ...lossFields(cephLoss, caller.language)] : []
      // `lone` tells the worker that no other node is online to report this node's state.
      const job = planJob(worker.job({ node, action, lone: otherNodes.length === 0 }), {
        title: interpolate(power.titles[action], { node }),
        // This node's clock timestamps the job, so prefer one that stays up.
        node: otherNodes[0] ?? node,
        fields: [...guardFields, ...clusterFields, ...guestFields],
        warnings,
        explain: {
          shell: [`pvesh create /nodes/${node}/status --command ${action}`],
          clicks: [interpolate(power.clickSelect, { node }), power.click[action]],
        },
        // The user's confirmation is only valid while these facts stay the same. Running tasks aren't among them,
        // because the job waits for whichever tasks it finds.
        state: { policy, quorate: after.quorate, predictions: predictions.map(({ sid, outcome }) => [sid, outcome]) },
      })
      return withSummary(job, {
        sentences: summarizeRecoveries(haPredictions, strings, caller.language),
        replacedFields,
      })
    },
  })
}

/** Builds the card field that shows the cluster's votes after the node stops. */
function describeVotes({ before, after }: Impact, strings: Strings): Field {
  const { power } = strings.hosts
  if (before.unread) return { name: power.votes, value: describeQuorum(before, strings), tone: 'unknown' }

  if (hasLoweredVotes(before)) {
    const value = interpolate(power.votesLowered, { before: before.present, after: after.present })
    return { name: power.votes, value, tone: 'warning' }
  }

  const field: Field = { name: power.votes, value: describeQuorum(after, strings), tone: 'warning' }
  if (!after.quorate) field.tone = 'bad'
  else if (after.assumedNodes) field.tone = 'unknown'
  else if (after.margin) field.tone = 'good'
  return field
}

function describeOutcome(prediction: Prediction, strings: Strings): Field {
  const [outcome, reason] = describePrediction(prediction, strings)
  return {
    name: `${prediction.name} (${prediction.sid})`,
    value: `${outcome} (${reason})`,
    tone: outcomeTones[prediction.outcome],
  }
}

/** Returns the warning about HA guests that have no other node to move to. */
function warnOfStrandedGuests(node: string, predictions: readonly Prediction[], strings: Strings): string {
  const { power } = strings.hosts
  const text = predictions.some(({ blocksShutdown }) => blocksShutdown) ? power.hangs : power.noTarget
  return interpolate(text, { node, guests: listGuests(predictions.filter(hasNoWayOut)) })
}
