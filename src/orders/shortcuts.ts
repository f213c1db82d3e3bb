/**
 * Expands a few words into a full command in situations where their meaning is obvious, such as "stop" during a
 * shutdown countdown.
 *
 * Normally, free text goes to the resolver, which suggests a command with a button, but in these situations there is no
 * time for that. The expanded command runs as if the user had typed it, so it needs the usual role.
 */
import type { Shortcut } from '../core/command.ts'
import { unwrapLine } from '../syntax/pasted.ts'
import { chooseCluster } from './choose-cluster.ts'
import type { DispatchServices, TypedLine } from './events.ts'

const maxShortcutLength = 100

/** Returns the command line that the message currently stands for, or `undefined` if it isn't an active shortcut. */
export async function expandShortcut(typed: TypedLine, services: DispatchServices): Promise<string | undefined> {
  if (typed.text.length > maxShortcutLength) return undefined

  const text = unwrapLine(typed.text)
  const entry = services.catalogue.entries.find(({ command }) => command.shortcut?.matches(text))
  if (!entry?.command.shortcut || (await isInThreadOfOpenChange(typed, services))) return undefined

  // If the shortcut applies to several clusters, return the bare command, which asks the user to choose.
  const lines = await listShortcutLines(entry.command.shortcut, typed, services)
  return lines.length > 1 ? entry.path : lines[0]
}

/**
 * Returns whether the message is in the thread of an unfinished job or open question, where "cancel" refers to that.
 */
async function isInThreadOfOpenChange({ thread }: TypedLine, { outbox }: DispatchServices): Promise<boolean> {
  const card = thread === undefined ? undefined : await outbox.find(thread)
  return card?.message.request !== undefined && ['waiting', 'queued', 'running'].includes(card.message.state)
}

/**
 * Returns the shortcut's command line for each cluster in which it currently applies and which the user may view. If
 * the message implies a cluster, only checks that cluster.
 */
async function listShortcutLines(shortcut: Shortcut, typed: TypedLine, services: DispatchServices): Promise<string[]> {
  const { access, alerts, clusterNames } = services
  const chosenCluster = await chooseCluster(undefined, typed, services)
  const incidentOfThread = await alerts?.incidentOfThread(typed)

  const lines: string[] = []
  for (const cluster of chosenCluster === undefined ? clusterNames : [chosenCluster]) {
    const maySee = await access.may(typed.identity, 'viewer', { cluster, channel: typed.target })
    const line = maySee ? await shortcut.findLine({ cluster, incidentOfThread, services }) : undefined
    if (line !== undefined) lines.push(clusterNames.length > 1 ? `${line} cluster:${cluster}` : line)
  }
  return lines
}
