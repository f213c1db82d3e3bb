/**
 * Expands a few words into a full command in situations where their meaning is obvious, such as "stop" during a
 * shutdown countdown.
 *
 * Normally, free text goes to the resolver, which suggests a command with a button, but in these situations there is no
 * time for that. The expanded command runs as if the user had typed it, so it needs the usual role.
 */
import { chooseCluster } from '../../../orders/choose-cluster.ts'
import type { ClassifiedLine, DispatchServices, TypedLine } from '../../../orders/events.ts'
import { parseLine } from '../../../syntax/parse-line.ts'
import { unwrapLine } from '../../../syntax/pasted.ts'
import { abortShortcut, ackShortcut, type Shortcut, suggestAbortShortcut } from './countdown-words.ts'

export const shortcuts: readonly Shortcut[] = [abortShortcut, ackShortcut, suggestAbortShortcut]

const maxShortcutLength = 100

/** Matches a message that only says "cancel", such as `cancel`, `/pve cancel` or `Cancelar!`. */
const cancelPattern = /^\W*(?:pve )?cancel\w*\W*$/i

/** Returns the command that the line currently stands for, or the line itself if it isn't an active shortcut. */
export async function expandShortcut(line: ClassifiedLine, services: DispatchServices): Promise<ClassifiedLine> {
  const { typed } = line
  if (typed.text.length > maxShortcutLength) return line

  // "Stop" is also a "no" to an open question. The shortcut takes precedence, unless the user typed "cancel" while a
  // confirmation is pending.
  const answersConfirmation = line.kind === 'answer' && line.question.pending !== undefined
  if (answersConfirmation && cancelPattern.test(typed.text)) return line

  const text = unwrapLine(typed.text)
  const shortcut = shortcuts.find(({ matches }) => matches(text))
  if (!shortcut || (await isInThreadOfOpenChange(typed, services))) return line

  const [firstLine, secondLine] = await listShortcutLines(shortcut, typed, services)
  if (firstLine === undefined) return line

  // If the shortcut applies to several clusters, run the bare command, which asks the user to choose.
  const command = secondLine === undefined ? firstLine : shortcut.path
  return { kind: 'command', typed, parsed: parseLine(command, services.catalogue) }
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
