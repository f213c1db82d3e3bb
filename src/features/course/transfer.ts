/**
 * After a student finishes a task, shows how to make the same changes in plain Proxmox without Quorum, both in a node's
 * shell and in the web interface.
 *
 * Every command already provides such an explanation. We collect the explanations of the student's last few commands,
 * and append any extra instructions from the lesson file.
 */
import type { Explanation } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { OrderedChange } from './classroom/student.ts'
import type { Lesson } from './lesson.ts'
import { courseTexts } from './texts.ts'

/** How many of the student's commands we explain. With more, the card wouldn't fit in one Discord message. */
const maxChanges = 4
const maxShellLines = 4

/** Formats the instructions for the student's `changes`, or returns an empty string if there is nothing to show. */
export function describeInProxmox(lesson: Lesson, changes: readonly OrderedChange[], language: Language): string {
  // Keep only the latest use of each command, since repeating it for another node or guest teaches nothing new.
  const explained = changes.filter(({ explain }) => explain.shell.length + explain.clicks.length > 0)
  const latestByCommand = new Map(explained.map((change) => [change.path, change]))

  const recentChanges = [...latestByCommand.values()].slice(-maxChanges)
  const sections = [
    ...recentChanges.map(({ title, explain }) => formatInstructions(title, explain, language)),
    ...lesson.inProxmox.map(({ title, explain }) => formatInstructions(title[language], explain[language], language)),
  ]
  return sections.length === 0 ? '' : [courseTexts[language].inProxmox, ...sections].join('\n\n')
}

function formatInstructions(title: string, { shell, clicks }: Explanation, language: Language): string {
  const shellLines = shell.length > maxShellLines ? [...shell.slice(0, maxShellLines), '…'] : shell

  const lines = [`▸ ${title}`]
  if (shellLines.length > 0) lines.push('```', ...shellLines, '```')
  if (clicks.length > 0) lines.push(`${courseTexts[language].clicks} ${clicks.join(' → ')}`)
  return lines.join('\n')
}
