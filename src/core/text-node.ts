/** A small tree format for rich text, used to show Markdown content such as course lessons on the web page. */

type Tag = 'p' | 'h4' | 'blockquote' | 'ul' | 'ol' | 'li' | 'strong' | 'em' | 'del' | 'code' | 'pre'

/** A node of formatted text: either plain text or an element. Links always use `http:` or `https:`. */
export type TextNode = string | { tag: Tag; children: TextNode[] } | { tag: 'a'; href: string; children: TextNode[] }
