import type { CommandWords, PlanContext } from '../../core/command.ts'
import { cephSteps } from './ceph.ts'
import { clusterSteps } from './cluster.ts'
import { readClusterFacts } from './cluster-facts.ts'
import { findBlueprint, shortName } from './describe.ts'
import { downloadSteps } from './downloads.ts'
import { guestSteps } from './guests.ts'
import { haSteps } from './ha.ts'
import { respellNodes } from './node-names.ts'
import { type Section, sectionOf, sections } from './step.ts'
import { storageSteps } from './storages.ts'

type Context = PlanContext<{ file: string; until?: Section | undefined }, CommandWords>

/**
 * Compares the cluster with a blueprint. The steps are in the order in which they must be applied, up to the section
 * `until`.
 * @throws Refused as `findBlueprint`
 */
export async function planBlueprint({ args, proxmox, cluster, services, asker, signal }: Omit<Context, 'say'>) {
  const words = services.words[asker.language]
  const file = shortName(args.file)
  const written = await findBlueprint(services.blueprints, file, words)
  const { members } = await proxmox.clusterStatus({ signal })
  const hosts = services.hosts.map(({ name }) => name)
  const blueprint = respellNodes(written, [...members.map(({ name }) => name), ...hosts])
  const current = await readClusterFacts(proxmox, blueprint, signal)
  const all = [
    ...clusterSteps(blueprint, current, hosts),
    ...(await cephSteps({
      blueprint,
      current,
      proxmox,
      cluster,
      services,
      signal,
      language: asker.language,
      texts: words.cephSetup,
    })),
    ...storageSteps(blueprint, current),
    ...downloadSteps(blueprint, current),
    ...guestSteps(blueprint, current),
    ...haSteps(blueprint, current),
  ]
  const last = sections.indexOf(args.until ?? 'ha')
  const steps = all.filter(({ title }) => sections.indexOf(sectionOf[title.kind]) <= last)
  const todo = steps.filter((step) => step.state === 'todo')
  const impossible = steps.filter((step) => step.state === 'impossible')
  const counts = {
    todo: todo.length,
    impossible: impossible.length,
    done: steps.length - todo.length - impossible.length,
  }
  return { words, file, blueprint, current, steps, todo, impossible, counts }
}
