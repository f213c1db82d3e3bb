/**
 * Compares a cluster with a blueprint, a YAML file that describes its nodes, storages, guests and HA. It only reads.
 *
 * The result is a list of steps, each `done`, `todo` or `impossible`. Nothing is stored about earlier runs: after a
 * failure, planning again finds the finished steps done, and so continues where the last run stopped.
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { cephSteps } from './ceph.ts'
import { clusterSteps } from './cluster.ts'
import { readApplyFacts } from './cluster-facts.ts'
import { findBlueprint, shortName } from './describe.ts'
import { downloadSteps } from './downloads.ts'
import { guestSteps } from './guests.ts'
import { haSteps } from './ha.ts'
import { respellNodes } from './node-names.ts'
import { type Section, sectionOf, sections } from './step.ts'
import { storageSteps } from './storages.ts'

type Context = CommonPlanContext<{ file: string; until?: Section | undefined }>

/**
 * Compares the cluster with a blueprint. The steps are in the order in which they must be applied, up to the section
 * `until`.
 * @throws UserError as `findBlueprint`
 */
export async function planBlueprint({ args, proxmox, cluster, services, caller, signal }: Context) {
  const { language } = caller
  const strings = services.strings[language]
  const file = shortName(args.file)
  const asWritten = await findBlueprint(services.blueprints, file, strings)

  const { members } = await proxmox.clusterStatus({ signal })
  const memberNames = members.map(({ name }) => name)
  const hostNames = services.hosts.map(({ name }) => name)
  const blueprint = respellNodes(asWritten, [...memberNames, ...hostNames])

  const current = await readApplyFacts({ proxmox, volumes: services.volumes(cluster) }, blueprint, signal)
  const cephContext = { blueprint, current, proxmox, cluster, services, signal, language, texts: strings.cephSetup }
  const allSteps = [
    ...clusterSteps(blueprint, current, hostNames),
    ...(await cephSteps(cephContext)),
    ...storageSteps(blueprint, current),
    ...downloadSteps(blueprint, current),
    ...guestSteps(blueprint, current),
    ...haSteps(blueprint, current),
  ]

  const wantedSections = sections.slice(0, sections.indexOf(args.until ?? 'ha') + 1)
  const steps = allSteps.filter(({ title }) => wantedSections.includes(sectionOf[title.kind]))

  const done = steps.filter((step) => step.state === 'done')
  const todo = steps.filter((step) => step.state === 'todo')
  const impossible = steps.filter((step) => step.state === 'impossible')
  const counts = { todo: todo.length, impossible: impossible.length, done: done.length }

  return { strings, file, blueprint, current, steps, todo, impossible, counts }
}
