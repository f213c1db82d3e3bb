/** Builds the cluster as a newcomer does: by the hosts' addresses, with root's passwords given to `quorum secret set`. */
import type { Message } from '../../../src/core/message.ts'
import type { BareHost } from '../hosts.ts'
import { judge } from '../verdict.ts'
import type { Stage } from './stage.ts'

export const clusterName = 'acceptance'

export async function createCluster(stage: Stage): Promise<void> {
  const card = await carryOutAsRoot(stage, `cluster create ${clusterName}`, [stage.plan.join!.memberPassword])

  const { cluster } = await stage.witness.readMembers()
  const facts = { 'the cluster exists': cluster?.name === clusterName, 'it has quorum': cluster?.quorate === 1 }
  judge(card, facts, { 'the cluster': clusterName })
}

export async function joinHost(stage: Stage, { name, endpoint, fingerprint, password }: BareHost): Promise<void> {
  const line = `cluster join ${endpoint} fingerprint:${fingerprint}`
  const card = await carryOutAsRoot(stage, line, [password, stage.plan.join!.memberPassword])

  const { cluster, online } = await stage.witness.readMembers()
  const [status] = await Promise.allSettled([stage.witness.get(`/nodes/${name}/status`)])
  const facts = {
    'the host is an online member': online.includes(name),
    'it answers through the cluster': status.status === 'fulfilled',
    'the cluster has quorum': cluster?.quorate === 1,
  }
  judge(card, facts, { 'the new node': name })
}

/** @param passwords in the order in which the job asks for them */
async function carryOutAsRoot({ first, enterSecret }: Stage, line: string, passwords: string[]): Promise<Message> {
  const answeredHandles = new Set<string>()
  const id = await first.type(line)

  async function enterPasswords(): Promise<void> {
    for (const { threadId, message } of await first.readChannel()) {
      const handle = /quorum secret set (s-\w+)/.exec(message.text ?? '')?.[1]
      const password = passwords[answeredHandles.size]
      if (threadId !== id || !handle || !password || answeredHandles.has(handle)) continue

      answeredHandles.add(handle)
      await enterSecret(handle, password)
    }
  }

  try {
    return await first.finish(id, { onLook: enterPasswords })
  } catch (error) {
    // Half a join can cost the quorum. Quorum drops a join that it has not sent, and follows any other to its end.
    await first.uninterrupted().cancel(id)
    throw error
  }
}
