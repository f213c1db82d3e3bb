/** Binds htm to Preact, so that the page can use tagged templates instead of JSX. */
import htm from 'htm'
import { h, type VNode } from 'preact'

/**
 * htm's types describe its CommonJS build, but the browser loads the ES module, whose default export is the function.
 */
const template = htm as unknown as typeof htm.default

/** Template tag for markup. Interpolated values become text or properties, and are never parsed as HTML. */
export const html = template.bind(h) as (strings: TemplateStringsArray, ...values: unknown[]) => VNode
