/**
 * Works out what has to be done to make a cluster match a blueprint, a YAML file that describes its nodes, storages,
 * guests and HA settings. The `blueprint apply`, `check`, `plan` and `validate` commands use this. It doesn't change
 * anything.
 *
 * The result is a list of steps, each of which is `done`, `todo` or `impossible`. We store nothing about earlier runs.
 * If applying a blueprint fails halfway, the next plan finds the finished steps `done`, so the next run continues where
 * the last one stopped.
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
 * Loads the blueprint `args.file` and compares it with the cluster. The steps are returned in the order in which they
 * must be applied. If `args.until` is given, the sections after that one are left out.
 * @throws UserError if the blueprint is missing or invalid, see `findBlueprint`.
 */
export async function planBlueprint({ args, proxmox, cluster, services, caller, signal }: Context) {
  const { language } = caller
  const strings = services.strings[language]
  const file = shortName(args.file)
  const asWritten = await findBlueprint(services.blueprints, file, strings)

  const { members } = await proxmox.clusterStatus({ signal })
  const memberNames = members.map(({ name }) => name)
  const hostNames = services.hosts.map(({ name }) => name)
  // Correct the letter case of the node names, so that `PVE1` in the file matches the node `pve1`.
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

  // For example, `until:storage` keeps the sections `cluster` and `storage`. `ha` is the last one.
  const wantedSections = sections.slice(0, sections.indexOf(args.until ?? 'ha') + 1)
  const steps = allSteps.filter(({ title }) => wantedSections.includes(sectionOf[title.kind]))

  const done = steps.filter((step) => step.state === 'done')
  const todo = steps.filter((step) => step.state === 'todo')
  const impossible = steps.filter((step) => step.state === 'impossible')
  const counts = { todo: todo.length, impossible: impossible.length, done: done.length }

  return { strings, file, blueprint, current, steps, todo, impossible, counts }
}
