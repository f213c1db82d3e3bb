import { Refused } from './errors.ts'
import type { DispatchServices, TypedLine } from './events.ts'
import { readResources } from './find.ts'
import { unwrapLine, withoutPunctuation } from './pasted.ts'
import { plain } from './plain.ts'
import { isComplete } from './refusal.ts'
import { holds } from './roles.ts'
import { aliasOfVerb, withoutFillers } from './suggest.ts'
import { tokenize } from './tokenize.ts'

/** Verbs that people use for guests and nodes alike, and the command for each. */
const verbs = [
  { pattern: /^(?:start|boot|wake|iniciar)$/, guest: 'start', node: 'wake' },
  { pattern: /^(?:shutdown|halt|apagar)$/, guest: 'shutdown', node: 'shutdown' },
  { pattern: /^(?:stop|poweroff|detener)$/, guest: 'stop', node: 'shutdown' },
  { pattern: /^(?:reboot|restart|reiniciar)$/, guest: 'reboot', node: 'reboot' },
  { pattern: /^(?:show|status|info|ver|mostrar|muestra|estado)$/, guest: 'show', node: 'status' },
  { pattern: /^(?:migrate|move|migrar)$/, guest: 'migrate', node: 'drain' },
]

/** The words for a kind of thing, which may be the wrong kind. */
const kindWord = /^(?:vm|ct|maquina|contenedor|node|host|nodo|server|servidor)$/

const misunderstood = /^(?:unknown-(?:command|guest|node)|left-over)/

const unknownName = /^unknown-(?:guest|node)/

const timeoutMs = 2000

/**
 * Improves the refusal of a line such as `apagar pve1` or `node start web1`: the suggested command depends on whether the
 * name is that of a node, a VM or a container. Any other error is returned as it is.
 */
export async function suggestByName(error: unknown, said: TypedLine, services: DispatchServices): Promise<unknown> {
  if (!(error instanceof Refused) || !misunderstood.test(error.code)) return error
  const typed = unwrapLine(said.text)
  const [word = '', name = '', ...rest] = withoutFillers(tokenize(typed))
    .map(({ text }) => withoutPunctuation(text))
    .filter((text) => !kindWord.test(plain(text)))
  const verb = verbs.find(({ pattern }) => pattern.test(aliasOfVerb(plain(word))))
  if (!verb || name === '') return error
  // In `vm migrate web1 pve9` the command fits the name, and something else is unknown.
  if (unknownName.test(error.code) && error.values.given !== name) return error
  const namedCluster = /\bcluster[:=](\S+)/.exec(typed)?.[1]
  const groups = await findGroupsOf(name.toLowerCase(), namedCluster, said, services).catch(() => [])
  const paths = groups.map((group) => `${group} ${group === 'node' ? verb.node : verb.guest}`)
  const first = [paths[0], name, ...rest].join(' ')
  if (paths.length === 0 || !isComplete(first, services.catalogue)) return error
  return new Refused('unknown-command-near', { given: typed.slice(0, 80), near: paths.join(', '), first })
}

/** The groups of commands for what has this name. Somebody who may not see the cluster learns nothing about its names. */
async function findGroupsOf(
  name: string,
  namedCluster: string | undefined,
  { identity, target }: TypedLine,
  { access, channels, clusters }: DispatchServices,
): Promise<string[]> {
  const cluster = namedCluster ?? channels.clusterOf(target) ?? clusters.names[0]
  if (cluster === undefined || !holds(await access.roleOf(identity, { cluster, channel: target }), 'viewer')) return []
  const { guests, nodes } = await readResources(clusters.get(cluster), AbortSignal.timeout(timeoutMs))
  const guest = guests.find((one) => one.name.toLowerCase() === name || String(one.vmid) === name)
  const groups: string[] = []
  if (guest) groups.push(guest.kind === 'lxc' ? 'ct' : 'vm')
  if (nodes.some((node) => node.name.toLowerCase() === name)) groups.push('node')
  return groups
}
