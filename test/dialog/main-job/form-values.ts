/**
 * Fills in a command's form the way a user with a given goal would. The goal is an `Ends`, which describes the desired
 * end state of the cluster, such as which hosts have joined and which VMs exist.
 */
import type { Form } from '../../../src/core/message.ts'
import type { Ends } from './state.ts'

type Wishes = Record<string, string | number | undefined>

/**
 * Returns the values that the user would enter in the form of the command `path`, for the first part of the goal `ends`
 * that isn't `done` yet. Returns `undefined` if the command doesn't help with the goal.
 */
export function listWishes(path: string, ends: Ends, done: Ends): Wishes | undefined {
  const host = ends.joined?.find((node) => !done.joined?.includes(node))
  const [name, vm] = Object.entries(ends.created ?? {}).find(([key]) => !done.created?.[key]) ?? []
  const [group, nodes] = Object.entries(ends.groups ?? {}).find(([key]) => done.groups?.[key] === undefined) ?? []
  const protections = Object.entries(ends.ha ?? {}).filter(([key, value]) => done.ha?.[key] !== value)
  const [guest, protection] = protections[0] ?? []

  if (path === 'cluster join' && host) return { host }
  if (path === 'drill run' && ends.drilled) return { node: ends.drilled }
  if (path === 'incident ack' && ends.acknowledged) return {}

  if (/^vm (?:create|clone)$/.test(path) && vm) {
    const { iso = '', template = '', cores, memoryGb, diskGb, node } = vm
    const sizes = { cores, memory: memoryGb && `${memoryGb * 1024}M`, disk: diskGb && `${diskGb}G` }
    return { name, iso, template, source: template, image: '', node, ...sizes }
  }
  if (path.startsWith('ha group ') && group) {
    const members = protections.filter(([, value]) => value === group).map(([key]) => key)
    return { name: group, nodes: nodes ? nodes.join() : undefined, guests: members.join() || undefined }
  }
  if (/^ha (?:add|set|remove)$/.test(path) && guest) {
    const noGroup = path === 'ha set' ? 'none' : ''
    return { guest, prefer: '', group: typeof protection === 'string' ? protection : noGroup }
  }
  return undefined
}

/**
 * Applies the wanted values to the fields that the form has. A select field only takes one of its own options, and
 * other fields keep the value that they show.
 */
export function fillForm({ fields }: Form, wishes: Wishes): Record<string, string> {
  const values: Record<string, string> = {}
  for (const { name, options, isMultiple, value: shown } of fields) {
    const wish = wishes[name]?.toString()
    const findOption = (item: string) =>
      options!.find(({ value, label }) => `${value} ${label}`.split(/[\s/(),]/).includes(item))?.value
    const entered = wish && options ? (isMultiple ? wish.split(',').map(findOption).join() : findOption(wish)) : wish
    values[name] = entered ?? shown ?? ''
  }
  return values
}
