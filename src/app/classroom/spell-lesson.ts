/**
 * Translates the commands in the lesson that the web page shows next to the chat, as `spellMessage` does for cards. A
 * Spanish reader then sees `instalación:5` in both places.
 */
import type { Language } from '../../core/language.ts'
import type { TextNode } from '../../core/text-node.ts'
import type { LessonView } from '../../features/course/classroom/student.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import { spellMessage } from '../../syntax/spell-message.ts'

/** Caches the translated views by their JSON, because an open page polls for its lesson every second. */
const spelledViews = new Map<string, LessonView>()
const maxCachedViews = 500

export function spellLessonView(view: LessonView, language: Language, catalogue: Catalogue): LessonView {
  if (language === 'en') return view
  if (spelledViews.size > maxCachedViews) spelledViews.clear()
  return spelledViews.getOrInsertComputed(JSON.stringify(view), () => spellView(view, language, catalogue))
}

function spellView(view: LessonView, language: Language, catalogue: Catalogue): LessonView {
  const spellText = (text: string): string =>
    spellMessage({ title: '', state: 'info', text }, language, catalogue).text ?? text

  function spellNode(node: TextNode): TextNode {
    if (typeof node === 'string') return node
    if (node.tag !== 'code') return { ...node, children: node.children.map(spellNode) }

    // Commands are only recognized as code between backticks, so add those and remove them again.
    return { ...node, children: [spellText(`\`${node.children.join('')}\``).slice(1, -1)] }
  }

  const formatted = Object.entries(view.formatted ?? {}).map(([part, nodes]) => [part, nodes.map(spellNode)])
  return {
    ...view,
    explanation: spellText(view.explanation),
    task: spellText(view.task),
    formatted: Object.fromEntries(formatted),
    buttons: view.buttons.map(({ label, line }) => ({ label, line: spellLine(line, language, catalogue) })),
  }
}
