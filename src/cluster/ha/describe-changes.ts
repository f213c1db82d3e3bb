import type { Field } from '../../core/message.ts'
import type { Words } from '../../core/ports.ts'
import { quoteForShell } from '../../core/shell.ts'
import { nodesText } from './affinity.ts'
import type { HaChange } from './changes.ts'

/** The equivalent `ha-manager` command. */
export function shellCommand(change: HaChange): string {
  const { what, id, was, to } = change
  if (what === 'resource') return resourceCommand(change)
  if (what === 'group') {
    if (!to) return `ha-manager groupremove ${id}`
    const restricted = to.strict || was?.strict ? ` --restricted ${Number(to.strict)}` : ''
    const nofailback = to.nofailback || was?.nofailback ? ` --nofailback ${Number(to.nofailback)}` : ''
    return `ha-manager ${was ? 'groupset' : 'groupadd'} ${id} --nodes ${nodesText(to.nodes)}${restricted}${nofailback}`
  }
  if (!to) return `ha-manager rules remove ${id}`
  const [type, options] =
    to.kind === 'prefer'
      ? [
          'node-affinity',
          `--nodes ${nodesText(to.nodes)}${to.strict || was?.strict ? ` --strict ${Number(to.strict)}` : ''}`,
        ]
      : ['resource-affinity', `--affinity ${to.kind === 'apart' ? 'negative' : 'positive'}`]
  return `ha-manager rules ${was ? 'set' : 'add'} ${type} ${id} --resources ${to.sids.join(',')} ${options}`
}

function resourceCommand({ id, was, to }: HaChange & { what: 'resource' }): string {
  if (!to) return `ha-manager remove ${id}`
  const options: [string, string | number | undefined, string | number | undefined][] = [
    ['state', was?.state, to.state],
    ['max_restart', was?.maxRestart, to.maxRestart],
    ['max_relocate', was?.maxRelocate, to.maxRelocate],
    ['failback', Number(was?.failback ?? true), Number(to.failback ?? true)],
    ['group', was?.group, to.group],
    ['comment', was?.comment, to.comment],
  ]
  const changed = options.filter(([, before, now]) => before !== now)
  const set = changed.flatMap(([key, , now]) => (now === undefined ? [] : `--${key} ${quoteForShell(String(now))}`))
  const removed = changed.flatMap(([key, , now]) => (now === undefined ? key : []))
  const removal = removed.length > 0 ? [`--delete ${removed.join(',')}`] : []
  return ['ha-manager', was ? 'set' : 'add', id, ...set, ...removal].join(' ')
}

/** Each changed setting as `before → after`, or just the new value for something new. */
export function describeChanges(changes: readonly HaChange[], words: Words): Field[] {
  return changes.flatMap((change) => {
    const [was, to] = [describeSettings(change.was, words), describeSettings(change.to, words)]
    const changed = Object.keys({ ...was, ...to }).filter((name) => was[name] !== to[name])
    return changed.map((name) => {
      const before = change.was ? `${was[name] ?? words.say.none} → ` : ''
      return {
        name: changes.length > 1 || change.what !== 'resource' ? `${change.id}: ${name}` : name,
        value: `${before}${to[name] ?? words.say.none}`,
      }
    })
  })
}

/** The settings by their labels. */
function describeSettings(settings: HaChange['to'], { ha, say }: Words): Record<string, string> {
  if (!settings) return {}
  const { labels } = ha
  const yesNo = (on: boolean) => (on ? say.yes : say.no)
  if ('state' in settings) {
    const { state, maxRestart, maxRelocate, failback, group, comment } = settings
    return {
      [labels.wanted]: ha.wanted[state],
      [labels.restart]: String(maxRestart),
      [labels.relocate]: String(maxRelocate),
      ...(failback === undefined ? {} : { [labels.failback]: yesNo(failback) }),
      ...(group === undefined ? {} : { [labels.prefers]: group }),
      ...(comment === undefined ? {} : { [labels.comment]: comment }),
    }
  }
  const { nodes, strict } = settings
  return {
    ...(nodes.length === 0 ? {} : { [labels.nodes]: nodesText(nodes, ' '), [labels.strict]: yesNo(strict) }),
    ...('sids' in settings
      ? { [labels.guests]: settings.sids.join(', ') }
      : { [labels.failback]: yesNo(!settings.nofailback) }),
  }
}
