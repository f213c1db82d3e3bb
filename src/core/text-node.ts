type Tag = 'p' | 'h4' | 'blockquote' | 'ul' | 'ol' | 'li' | 'strong' | 'em' | 'del' | 'code' | 'pre'

/** Formatted text for a page: plain text, or an element. A link is always `http:` or `https:`. */
export type TextNode = string | { tag: Tag; children: TextNode[] } | { tag: 'a'; href: string; children: TextNode[] }
