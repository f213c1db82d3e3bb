/**
 * Takes the words off a line that only say how it relates to the line before: "sorry, I meant …", "same for …", "… también".
 *
 * Some of them are negations, which would otherwise keep the resolver from offering anything. So a "no" counts as such a word
 * only where it cannot belong to the verb: "no, apaga web" corrects, and "no apagues web" forbids.
 */
import { normalizeWord } from '../../core/normalize-word.ts'

export type Relation = 'refusal' | 'correction' | 'repetition' | 'addition'

/** Joins expressions that are separated by commas, as in the vocabularies, to the alternatives of a pattern. */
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

/** These stand before a value only. */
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

const separator = /(?![\w'’]|-\w)[\s,.!:;…-]*/.source
const atStart = (words: string): RegExp => new RegExp(`^[¿¡]?(?:${words})${separator}`)
/** A word that can also be part of the sentence needs a comma, or another marker, after it. */
const setApart = (words: string): RegExp =>
  new RegExp(`^[¿¡]?(?:${words})(?:[,.!:;…]+\\s*| (?=(?:${refusals}|${corrections})\\b|.* instead\\W*$))`)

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

export interface Unmarked {
  rest: string
  relations: ReadonlySet<Relation>
}

/** For a line that is a sentence by itself: "no, shut it down instead". */
export const stripSentenceMarkers = (text: string): Unmarked => strip(text, sentenceMarkers)

/** For a line that may be only a value: "make it 8G". */
export const stripValueMarkers = (text: string): Unmarked => strip(text, valueMarkers)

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
