/**
 * Takes a few words as a whole command while their meaning is obvious, such as "stop" during the countdown to a shutdown.
 *
 * The resolver would offer a button, for which there is no time then. The command is run as if it had been typed, so it gives no
 * rights. At any other time the words go to the resolver.
 */
import type { Shortcut } from '../core/command.ts'
import { isRoleAtLeast } from '../core/roles.ts'
import { unwrapLine } from '../syntax/pasted.ts'
import { chooseCluster } from './choose-cluster.ts'
import type { DispatchServices, TypedLine } from './events.ts'

const maxShortcutLength = 100

/** The exact line that these words stand for now, if there is one. */
export async function expandShortcut(typed: TypedLine, services: DispatchServices): Promise<string | undefined> {
  if (typed.text.length > maxShortcutLength) return undefined

  const text = unwrapLine(typed.text)
  const entry = services.catalogue.entries.find(({ command }) => command.shortcut?.matches(text))
  if (!entry?.command.shortcut || (await isInThreadOfOpenChange(typed, services))) return undefined

  // Where it fits several clusters, the bare command asks which one is meant.
  const lines = await listLines(entry.command.shortcut, typed, services)
  return lines.length > 1 ? entry.path : lines[0]
}

/** In the thread of a job or of a question, "cancel" is about that one. */
async function isInThreadOfOpenChange({ thread }: TypedLine, { outbox }: DispatchServices): Promise<boolean> {
  const card = thread === undefined ? undefined : await outbox.find(thread)
  return card?.message.request !== undefined && ['waiting', 'queued', 'running'].includes(card.message.state)
}

async function listLines(shortcut: Shortcut, typed: TypedLine, services: DispatchServices): Promise<string[]> {
  const { access, alerts, clusterNames } = services
  const chosenCluster = await chooseCluster(undefined, typed, services)
  const incidentOfThread = await alerts?.incidentOfThread(typed)

  const lines: string[] = []
  for (const cluster of chosenCluster === undefined ? clusterNames : [chosenCluster]) {
    const role = await access.roleOf(typed.identity, { cluster, channel: typed.target })
    const line = isRoleAtLeast(role, 'viewer')
      ? await shortcut.findLine({ cluster, incidentOfThread, services })
      : undefined
    if (line !== undefined) lines.push(clusterNames.length > 1 ? `${line} cluster:${cluster}` : line)
  }
  return lines
}
