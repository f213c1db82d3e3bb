/**
 * Converts a lesson's Markdown into a small tree of nodes for the web page, and into plain text for chat messages.
 *
 * Lessons are written by teachers and displayed in students' browsers, so we never produce HTML from them. HTML in a
 * lesson is shown literally, an image is replaced by its alt text, and only `http` and `https` links are kept as links.
 */
import { Lexer, type MarkedToken, type Token, type Tokens } from 'marked'
import type { TextNode } from '../../../core/text-node.ts'

/** Caches parsed texts, because an open page polls for its lesson every second. */
const nodesByMarkdown = new Map<string, TextNode[]>()
const maxCachedTexts = 2000

export function parseMarkdown(markdown: string): TextNode[] {
  if (nodesByMarkdown.size > maxCachedTexts) nodesByMarkdown.clear()

  const nodes = nodesByMarkdown.get(markdown) ?? convertText(markdown)
  nodesByMarkdown.set(markdown, nodes)
  return nodes
}

/**
 * Matches quotes or lists that are nested 20 levels deep, such as `> > > …`. We show such a text unparsed, because the
 * lexer recurses for each level and hundreds of levels would overflow the stack.
 */
const deepNesting = /(?:>[ \t]*|(?:[-*+]|\d{1,9}[.)])[ \t]+){20}/

function convertText(markdown: string): TextNode[] {
  return deepNesting.test(markdown) ? [{ tag: 'p', children: [markdown] }] : convertAll(Lexer.lex(markdown))
}

const convertAll = (tokens: readonly Token[]): TextNode[] => tokens.flatMap((token) => convert(token as MarkedToken))

const tags = {
  paragraph: 'p',
  heading: 'h4',
  blockquote: 'blockquote',
  strong: 'strong',
  em: 'em',
  del: 'del',
} as const

function convert(token: MarkedToken): TextNode[] {
  switch (token.type) {
    case 'paragraph':
    case 'heading':
    case 'blockquote':
    case 'strong':
    case 'em':
    case 'del':
      return [{ tag: tags[token.type], children: convertAll(token.tokens) }]
    case 'list':
      return [{ tag: token.ordered ? 'ol' : 'ul', children: token.items.map(convertItem) }]
    case 'codespan':
      return [{ tag: 'code', children: [token.text] }]
    case 'code':
      return [{ tag: 'pre', children: [token.text] }]
    case 'table':
      return [{ tag: 'pre', children: [token.raw.trim()] }]
    case 'link':
      return convertLink(token)
    case 'text':
      // A line break inside a paragraph is just wrapping in the file, so replace it with a space.
      return token.tokens ? convertAll(token.tokens) : [token.raw.replaceAll('\n', ' ')]
    case 'escape':
    case 'image':
      return [token.text]
    case 'br':
      return ['\n']
    case 'html':
      return token.block ? [{ tag: 'p', children: [token.raw.trim()] }] : [token.raw]
    default:
      return []
  }
}

const convertItem = ({ tokens }: Tokens.ListItem): TextNode => ({ tag: 'li', children: convertAll(tokens) })

function convertLink({ href, tokens, raw }: Tokens.Link): TextNode[] {
  return /^https?:\/\//i.test(href) ? [{ tag: 'a', href, children: convertAll(tokens) }] : [raw]
}

/** Converts Markdown to text for a chat message. Code keeps its backticks, and links become `text (url)`. */
export const toCardText = (markdown: string): string => flattenAll(parseMarkdown(markdown)).trim()

const flattenAll = (nodes: readonly TextNode[]): string => nodes.map(flatten).join('')

function flatten(node: TextNode): string {
  if (typeof node === 'string') return node
  if (node.tag === 'ul' || node.tag === 'ol') return `\n${flattenList(node.tag, node.children)}\n`

  const text = flattenAll(node.children)
  switch (node.tag) {
    case 'p':
    case 'h4':
      return `\n${text}\n`
    case 'pre':
      return `\n\`\`\`\n${text}\n\`\`\`\n`
    case 'code':
      return `\`${text}\``
    case 'a':
      return text === node.href ? text : `${text} (${node.href})`
    default:
      return text
  }
}

function flattenList(tag: 'ul' | 'ol', items: readonly TextNode[]): string {
  return items.map((item, index) => `${tag === 'ol' ? `${index + 1}.` : '•'} ${flatten(item).trim()}`).join('\n')
}
