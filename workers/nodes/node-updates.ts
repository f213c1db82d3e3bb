/**
 * The worker for `node update-check`, which refreshes the nodes' package lists and shows the available updates. It
 * doesn't install anything.
 *
 * If a node's refresh fails, it may have more updates than it lists. We then show its count as "at least" or "unknown",
 * and never as "up to date".
 *
 * After a crash, the job finds each node's refresh task again and rereads its log for apt errors.
 */
import { z } from 'zod'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import type { Language, Translate } from '../../src/core/language.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { refreshPackageLists } from '../../src/features/updates/refresh-lists.ts'
import { text } from './node-updates.text.ts'

const maxListedPackages = 6

const CheckPayload = z.object({
  nodes: z.array(z.string()).min(1),
  /** The nodes that aren't checked because they were offline. */
  skipped: z.array(z.string()).optional(),
})

type Context = RunContext<z.output<typeof CheckPayload>, typeof text.en>

export default defineWorker({
  payload: CheckPayload,
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ nodes }) => nodes.map((node) => `apt:${node}`),
  text,
  steps: ['refresh', 'list'],
  async run(context) {
    const failures = new Map<string, string>()
    for (const [i, node] of context.payload.nodes.entries()) {
      const aptError = await refreshPackageLists(context, node, i + 1)
      if (aptError !== undefined) failures.set(node, aptError)
    }

    return context.step.verify('list', () => listUpdates(context, failures))
  },
})

/** @param failures apt's error for each node whose refresh failed */
async function listUpdates(context: Context, failures: ReadonlyMap<string, string>): Promise<OutcomeWith<'count'>> {
  const { job, proxmox, translate } = context
  const { nodes, skipped = [] } = context.payload

  const updatesPerNode = await Promise.all(nodes.map((node) => proxmox.updates(node)))
  const fields = nodes.map((name, i) => {
    const list = updatesPerNode[i] ?? []
    if (!failures.has(name)) return { name, value: describeUpdates(list, translate, job.language) }
    return {
      name,
      value:
        list.length === 0
          ? translate('unknown')
          : translate('atLeast', { updates: describeUpdates(list, translate, job.language) }),
    }
  })

  const warnings = [
    ...[...failures].map(([node, reason]) => translate('failed', { node, reason })),
    ...skipped.map((node) => translate('skipped', { node })),
  ]
  for (const [i, node] of nodes.entries()) {
    // Matches a versioned kernel package, such as `proxmox-kernel-6.8` or `pve-kernel-5.15`.
    const hasNewKernel = updatesPerNode[i]?.some(({ name }) => /^(?:proxmox|pve)-kernel-\d/.test(name))
    if (hasNewKernel) warnings.push(translate('kernel', { node }))
  }
  // Compare the `pve-manager` version that each node would be updated to (an empty string if it has no such
  // update).
  const managerVersions = new Set(
    updatesPerNode.map((list) => list.find(({ name }) => name === 'pve-manager')?.to ?? ''),
  )
  if (managerVersions.size > 1 && failures.size === 0) warnings.push(translate('unequal'))

  const count = updatesPerNode.reduce((sum, { length }) => sum + length, 0)
  if (failures.size + skipped.length === 0) return { values: { count }, fields, warnings }

  const lowerBound = count === 0 ? translate('unknown') : translate('atLeast', { updates: count })
  return { values: { count: lowerBound }, fields, warnings }
}

/** Formats a node's updates as a count followed by the first few packages, with Proxmox's own packages first. */
function describeUpdates(
  list: readonly { name: string; from?: string; to: string; origin?: string }[],
  translate: Translate<typeof text.en.strings>,
  language: Language,
): string {
  if (list.length === 0) return translate('none')
  const sorted = [...list].sort((a, b) => Number(b.origin === 'Proxmox') - Number(a.origin === 'Proxmox'))
  const names = sorted.map(({ name, from, to }) => `${name} ${from ?? ''} → ${to}`)
  return translate('some', { count: list.length, names: joinFirstNames(names, language, maxListedPackages) })
}
