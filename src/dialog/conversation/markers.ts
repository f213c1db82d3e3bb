/**
 * Strips "markers" from an English or Spanish chat message. These are words that only say how it relates to the
 * previous message, such as "sorry, I meant …", "same for …" or "… también". For example, "sorry, I meant web2" becomes
 * "web2" with the relation `correction`.
 *
 * Some markers are negations, and the resolver won't propose a command for a sentence that still contains one. So in a
 * full sentence, we only strip a "no" that can't belong to the verb: "no, apaga web" (no, shut down web) is a
 * correction, while "no apagues web" (don't shut down web) is a prohibition.
 */
import { normalizeWord } from '../../core/normalize-word.ts'

/** How a message relates to the previous one. In order, examples are "no", "I meant", "same for" and "also". */
export type Relation = 'refusal' | 'correction' | 'repetition' | 'addition'

/** Converts a comma-separated list of expressions into regular expression alternatives: `a, b` becomes `a|b`. */
export const anyOf = (expressions: string): string => expressions.split(/,\s+/).join('|')

const refusals = anyOf(`no, nope, nah, wait, hold on, hang on, espera, esperate`)
const corrections = anyOf(`sorry, sry, oops, whoops, my bad, my mistake, actually, but, i mea?nt(?: to say)?,
  i mean, meant, typo, rather, better, scratch that, cancel that, never ?mind, on second thoughts?,
  wrong (?:one|vm|node|box|server|group|name), correction, change of plans?, correccion, cambio de planes, perdon(?:a|ame)?, disculp[ae], pensandolo bien, uy, pero, mejor, mas bien, en realidad,
  me (?:equivoque|confundi), (?:quise|queria) decir, me referia a, digo`)
const agreements =
  anyOf(`ok then, yes, yeah, yep, si, ok(?:ay)?, vale, dale, bueno, listo, hm+, mm+, oh, ah, um+, ugh, oops, alright, right, fine, sure, excellent, excelente, va, ya, bien, sweet,
  entonces, thanks, gracias, great, awesome, perfect, cool, nice, good, genial, perfecto, please, por favor,
  can you, could you, puedes`)

/** Markers that only occur before a bare value, as in "make it 8G" or "what about web2". */
const beforeValue: Readonly<Record<Exclude<Relation, 'refusal'>, string>> = {
  correction: anyOf(`(?:lets )?(?:make|change|set|give|do|put) (?:it|that)(?: to)?, (?:it )?should be,
  (?:it|that) was, its, try, use, not now, (?:lets )?(?:do|say|go with|start with), (?:the one )?i want(?:ed)?(?: (?:is|was))?, (?:la|el) que (?:quiero|queria) (?:es|era), just, only, era, es, que sean?, ponle, dale, hazl[oa],
  (?:cambial[oa]|dejal[oa]|subel[oa]|bajal[oa]) (?:a|en), ahora no, usa, solo, nada mas, cierto`),
  repetition: anyOf(`(?:(?:do|now) )?(?:the )?same(?: thing)?(?: (?:for|with|on|to))?,
  do (?:it|that) (?:for|on|to), (?:what|how) about, ditto, likewise, another(?: one)?(?: (?:just )?like (?:that|it|this))?, one more, a second one, otr[oa](?: igual(?:ita)?| mas)?, now, then, next, after that,
  (?:haz |haga )?lo mismo(?: (?:para|con|en|a))?, igual(?: (?:para|con|en|a))?, que (?:tal|hay de), ahora,
  (?:despues|luego)(?= (?:el|la|a|con) | \\S+$)`),
  addition: anyOf(`and, n, also, plus, y, tambien`),
}

/** Matches the end of a word and any spaces and punctuation after it. */
const separator = /(?![\w'’]|-\w)[\s,.!:;…-]*/.source
const atStart = (words: string): RegExp => new RegExp(`^[¿¡]?(?:${words})${separator}`)
/**
 * Like `atStart`, but for words that could also be part of the sentence. They must be followed by punctuation or
 * another marker, or the message must end in "instead".
 */
const setApart = (words: string): RegExp =>
  new RegExp(`^[¿¡]?(?:${words})(?:[,.!:;…]+\\s*| (?=(?:${refusals}|${corrections})\\b|.* instead\\W*$))`)

/** A pattern to strip and the relation that it indicates. Words such as "ok" indicate none. */
type Marker = readonly [Relation | undefined, RegExp]

const sentenceMarkers: readonly Marker[] = [
  ['refusal', setApart(refusals)],
  ['refusal', atStart('nope|nah')],
  [undefined, setApart(agreements)],
  ['correction', atStart(corrections)],
  ['correction', /,? (?:instead|rather|en su lugar)(?=[\s.!?]*$|,| and )/],
]

const valueMarkers: readonly Marker[] = [
  ...sentenceMarkers,
  ['refusal', atStart(refusals)],
  // The chat convention for fixing a typo: "*web2" or "web2*".
  ['correction', /^\*(?=[^*]+$)|(?<=^[^*]{1,80})\*$/],
  ['repetition', atStart(beforeValue.repetition)],
  ['correction', atStart(beforeValue.correction)],
  ['addition', atStart(beforeValue.addition)],
  [undefined, atStart(agreements)],
  ['addition', /,? (?:too|also|as well|tambien|tmb)(?=(?: please| por favor| porfa)?[\s.!?]*$)/],
  ['repetition', /,? (?:the )?(?:same|next|igual|lo mismo)(?=[\s.!?]*$)/],
  [
    'correction',
    /,? (?:sorry|rather|i meant?|perdon|mejor|digo|(?:is|should be) (?:enough|plenty|fine)|basta|alcanza|es suficiente)(?=[\s.!?]*$)/,
  ],
]

/** A message without its markers, and the relations that they indicated. */
export interface Unmarked {
  rest: string
  relations: ReadonlySet<Relation>
}

/** Strips the markers from a message that is a full sentence, such as "no, shut it down instead". */
export const stripSentenceMarkers = (text: string): Unmarked => strip(text, sentenceMarkers)

/** Strips the larger set of markers from a message that may be just a value, such as "make it 8G". */
export const stripValueMarkers = (text: string): Unmarked => strip(text, valueMarkers)

/** Removes the first marker that matches, and repeats until none does. */
function strip(text: string, markers: readonly Marker[], relations = new Set<Relation>()): Unmarked {
  const normalized = normalizeWord(text)

  for (const [relation, pattern] of markers) {
    const match = pattern.exec(normalized)
    if (!match) continue

    if (relation) relations.add(relation)
    return strip(text.slice(0, match.index) + text.slice(match.index + match[0].length), markers, relations)
  }
  return { rest: text.trim(), relations }
}
