/** What a person who wants `ends` enters into the form of a command. */
import type { Form } from '../../../src/core/message.ts'
import type { Ends } from './state.ts'

type Wishes = Record<string, string | number | undefined>

/** The values by field, for the first part of `ends` that is not `done`. There are none if the command is about something else. */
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

/** Fills only the fields that the form has, and a selection only with one of its options. The rest stays as it is shown. */
export function fillForm({ fields }: Form, wishes: Wishes): Record<string, string> {
  const values: Record<string, string> = {}
  for (const { name, options, isMultiple, value: shown } of fields) {
    const wish = wishes[name]?.toString()
    const choose = (item: string) =>
      options!.find(({ value, label }) => `${value} ${label}`.split(/[\s/(),]/).includes(item))?.value
    const entered = wish && options ? (isMultiple ? wish.split(',').map(choose).join() : choose(wish)) : wish
    values[name] = entered ?? shown ?? ''
  }
  return values
}
