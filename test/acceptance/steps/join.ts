/**
 * The acceptance test's steps that create a cluster and join hosts to it. They do it the way a new user would, by
 * giving each host's address and entering root's passwords with `quorum secret set`.
 */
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

/**
 * Runs a command that needs root's passwords, and returns its final chat card. Quorum asks for each password in the
 * command's thread, with an instruction to run `quorum secret set HANDLE`.
 * @param passwords in the order in which Quorum asks for them
 */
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
    // Cancel and wait, because a half-finished join can cost the cluster its quorum. Quorum drops a join that it hasn't
    // sent yet, and otherwise follows it to the end.
    await first.uninterrupted().cancel(id)
    throw error
  }
}
