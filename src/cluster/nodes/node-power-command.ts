import { z } from 'zod'
import { arg } from '../../core/args.ts'
import { asDetail } from '../../core/cards/marks.ts'
import { type Aliases, type Command, defineCommand, type Phrases, run } from '../../core/command.ts'
import { findNode, readResources } from '../../core/guests/find.ts'
import { fill, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { reads } from '../../core/needs.ts'
import type { JobRequest } from '../../core/worker.ts'
import { lossFields, requireSafeLoss } from '../ceph/loss.ts'
import { lossRefusals } from '../ceph/texts.ts'
import { describePrediction } from '../guests/prediction.ts'
import { hasNoTarget, readNodeStop } from '../ha/node-stop.ts'
import { outcomeTones } from '../ha/prediction/impact-card.ts'
import { describeQuorum } from '../ha/prediction/outlook.ts'
import { hasLoweredVotes } from '../ha/prediction/quorum-outcome.ts'
import { hasPowerDevice } from './power-device.ts'

type Action = 'shutdown' | 'reboot'

const listGuests = (guests: readonly { name: string; sid: string }[]): string =>
  guests.map(({ name, sid }) => `${name} (${sid})`).join(', ')

/**
 * Defines `node shutdown` or `node reboot`. The plan shows the effect on quorum and on each guest, and what cannot be undone
 * from the chat. `worker` is `node-power`.
 */
export function nodePowerCommand(
  worker: { job(order: { node: string; action: Action; lone: boolean }): JobRequest },
  action: Action,
  { aliases, phrases, summary }: { aliases: Aliases; phrases: Phrases; summary: Record<Language, string> },
): Command {
  return defineCommand({
    aliases,
    role: 'admin',
    risk: 'endangers',
    needs: [reads.cluster, reads.nodes, reads.guests, reads.storages],
    args: z.object({ node: arg.node() }),
    positionals: ['node'],
    text: {
      en: { summary: summary.en, args: { node: 'The node' }, refusals: lossRefusals.en },
      es: { summary: summary.es, args: { node: 'El nodo' }, refusals: lossRefusals.es },
    },
    phrases,
    examples: [
      { say: `node ${action} pve3`, plans: 'node-power' },
      { say: `node ${action} pve9`, refuses: 'unknown-node' },
    ],
    async plan({ args, proxmox, cluster, services, asker, signal }) {
      const words = services.words[asker.language]
      const { power } = words.hosts
      const { nodes } = await readResources(proxmox, signal)
      const node = findNode(nodes, args.node, cluster).name
      const otherNodes = nodes
        .filter(({ name, status }) => name !== node && status === 'online')
        .map(({ name }) => name)
      const [{ site: look, impact, cephLoss, objections }, wakeAddress] = await Promise.all([
        readNodeStop(proxmox, { node, kind: action }, signal),
        proxmox.wakeAddress(node, { signal }).catch(() => undefined),
      ])
      if (objections.includes('ceph-unsafe')) requireSafeLoss(cephLoss, asker.language)

      const { before, after, predictions } = impact
      const address = look.status.members.find(({ name }) => name === node)?.ip
      const ownServices = address === undefined ? [] : await services.doctor.ownServicesAt([address])
      const canPowerOn = wakeAddress !== undefined || hasPowerDevice(services.drills.means(node))
      const isInCluster = look.status.cluster !== undefined
      const policy = look.options?.shutdownPolicy ?? 'conditional'

      const managed = new Set(look.ha.managed.map(({ sid }) => sid))
      const isRunning = (sid: string) =>
        look.ha.guests.some((guest) => sid.endsWith(`:${guest.vmid}`) && guest.status !== 'stopped')
      const stopped = predictions.filter(({ sid }) => !managed.has(sid) && isRunning(sid))
      const votes = { before: before.present, after: after.present, needed: after.needed, expected: after.expected }
      const votesField: Field = { name: power.votes, value: fill(power.votesLowered, votes), tone: 'warning' }
      if (!hasLoweredVotes(before)) {
        votesField.value = fill(power.votesAre, votes)
        votesField.short = describeQuorum(after, words)
        if (!after.quorate) votesField.tone = 'bad'
        else if (after.margin) votesField.tone = 'good'
      }
      const quorum = [
        votesField,
        asDetail({ name: power.policy, value: `${policy}: ${words.ha.policies[policy][action]}` }),
      ]
      const outcomes = predictions.flatMap((prediction) => {
        const [then, why] = describePrediction(prediction, words)
        const name = `${prediction.name} (${prediction.sid})`
        return managed.has(prediction.sid)
          ? [{ name, value: `${then} (${why})`, tone: outcomeTones[prediction.outcome] }]
          : []
      })
      const stranded = { node, guests: listGuests(predictions.filter(hasNoTarget)) }
      const strandedText = predictions.some(({ blocksShutdown }) => blocksShutdown) ? power.hangs : power.noTarget
      const losesQuorum = objections.includes('quorum-lost') || objections.includes('only-node')
      const warnings: [boolean, string][] = [
        [!isInCluster, power.lone],
        [isInCluster && losesQuorum, power.quorumLost],
        [objections.includes('quorum-unknown'), power.quorumUnknown],
        [objections.includes('ha-no-target'), fill(strandedText, stranded)],
        [isInCluster && after.quorate && after.margin === 0, power.lastMargin],
        [stopped.length > 0, fill(power.outside, { guests: listGuests(stopped) })],
        [ownServices.length > 0, fill(power.lives, { what: ownServices.join(', ') })],
        [action === 'shutdown' && isInCluster && !canPowerOn, fill(power.noWake, { node })],
      ]
      return run(worker.job({ node, action, lone: otherNodes.length === 0 }), {
        title: fill(power.titles[action], { node }),
        node: otherNodes[0] ?? node,
        shows: isInCluster ? [...quorum, ...lossFields(cephLoss, asker.language), ...outcomes] : outcomes,
        warnings: warnings.flatMap(([applies, text]) => (applies ? [text] : [])),
        explain: {
          shell: [`pvesh create /nodes/${node}/status --command ${action}`],
          clicks: [fill(power.clickSelect, { node }), power.click[action]],
        },
        state: { policy, quorate: after.quorate, predictions: predictions.map(({ sid, outcome }) => [sid, outcome]) },
      })
    },
  })
}
