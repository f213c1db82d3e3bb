/**
 * Shows a student who has finished a task how to make the same changes without Quorum: in the shell of a node, and in
 * the web interface of Proxmox.
 *
 * The plan of each command already has that explanation. This collects it from the student's last few commands, and
 * adds what the lesson itself wants to show.
 */
import type { Explanation } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { OrderedChange } from './classroom/student.ts'
import type { Lesson } from './lesson.ts'
import { courseTexts } from './texts.ts'

/** With more, the card would not fit into one message of Discord. */
const maxChanges = 4
const maxShellLines = 4

export function describeInProxmox(lesson: Lesson, changes: readonly OrderedChange[], language: Language): string {
  // The same command for a second node or guest teaches nothing new.
  const explained = changes.filter(({ explain }) => explain.shell.length + explain.clicks.length > 0)
  const latestByCommand = new Map(explained.map((change) => [change.path, change]))

  const recentChanges = [...latestByCommand.values()].slice(-maxChanges)
  const ways = [
    ...recentChanges.map(({ title, explain }) => describeWay(title, explain, language)),
    ...lesson.inProxmox.map(({ title, explain }) => describeWay(title[language], explain[language], language)),
  ]
  return ways.length === 0 ? '' : [courseTexts[language].inProxmox, ...ways].join('\n\n')
}

function describeWay(title: string, { shell, clicks }: Explanation, language: Language): string {
  const shellLines = shell.length > maxShellLines ? [...shell.slice(0, maxShellLines), '…'] : shell

  const lines = [`▸ ${title}`]
  if (shellLines.length > 0) lines.push('```', ...shellLines, '```')
  if (clicks.length > 0) lines.push(`${courseTexts[language].clicks} ${clicks.join(' → ')}`)
  return lines.join('\n')
}
