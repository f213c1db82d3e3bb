import type { Language } from './language.ts'

interface Rule {
  language: Language
  pattern: RegExp
  /** The command that answers; `$1` is what the pattern found. */
  line: string
}

const articles = { en: '(?:an? |the )?', es: '(?:una? |el |la |los |las )?' }

/** What may stand between "por qué" and the name: "¿por qué está apagada web1?" */
const fillers = [
  'no',
  'se',
  'el nodo',
  'la vm',
  'est[ao]n?',
  'funciona',
  'responde',
  'inicia',
  'arranca',
  'prende',
  'enciende',
  '(?:apagad|detenid|caid)[oa]',
  'apago',
  'cayo',
]

/** "nodos", "ver los nodos", "¿cuántos nodos hay?" */
const listing = (things: string): RegExp =>
  new RegExp(
    `^(?:(?:muestra|muestrame|mostrar|listar?|lista de|ver|que|cuant[oa]s) )?(?:l[oa]s |mis )?(?:${things})(?: hay| tengo)?$`,
    'i',
  )

/** What students say during the course. These lines reach only their own simulated cluster. */
const courseRules: readonly Rule[] = [
  {
    language: 'en',
    pattern: /^(?:(?:i want to )?learn(?: proxmox)?|(?:start (?:the )?)?(?:course|lesson)|tutorial|teach me)$/i,
    line: 'learn start',
  },
  {
    language: 'es',
    pattern:
      /^(?:(?:quiero )?aprender(?: proxmox)?|(?:(?:quiero )?(?:empezar|comenzar|iniciar|ver) (?:el |la )?)?(?:curso|leccion)|ensename)$/i,
    line: 'learn start',
  },
  { language: 'en', pattern: /^(?:lesson|learn) (\d+)$/i, line: 'learn start $1' },
  { language: 'es', pattern: /^(?:leccion|aprender) (\d+)$/i, line: 'learn start $1' },
  { language: 'en', pattern: /^(?:(?:give me a )?hint|i(?: a)?m stuck)$/i, line: 'learn hint' },
  { language: 'es', pattern: /^(?:(?:dame |necesito )?(?:una |otra )?pista)$/i, line: 'learn hint' },
  { language: 'en', pattern: /^next lesson$/i, line: 'learn next' },
  { language: 'es', pattern: /^siguiente leccion$/i, line: 'learn next' },
  { language: 'en', pattern: /^(?:lessons|my progress)$/i, line: 'learn progress' },
  { language: 'es', pattern: /^(?:lecciones|mi progreso)$/i, line: 'learn progress' },
]

/**
 * Greetings and plain questions of people who know no command yet, and the command that answers each. Patterns match a whole
 * line without accents and punctuation; the first match wins. No command that changes a real cluster may stand here.
 */
const rules: readonly Rule[] = [
  ...courseRules,
  {
    language: 'en',
    pattern: /^(?:hi|hello|hey|good (?:morning|afternoon|evening))(?: (?:there|all|quorum|bot))?$/i,
    line: 'hello',
  },
  {
    language: 'es',
    pattern: /^(?:hola|buenas|buen dia|buen[oa]s (?:dias|tardes|noches)|que tal)(?: (?:a todos|quorum|bot))?$/i,
    line: 'hello',
  },
  { language: 'en', pattern: /^(?:(?:how|where) do i (?:start|begin)|i(?: a)?m (?:new|a student))$/i, line: 'hello' },
  {
    language: 'es',
    pattern:
      /^(?:hola (?!hello$|thanks$)[a-z ]{1,40}|(?:como|por donde) (?:empiezo|comienzo)|empezar|comenzar|soy (?:nuev[oa]|estudiante)|no entiendo|no se que hacer|que hago(?: ahora)?|que es esto|menu)$/i,
    line: 'hello',
  },
  { language: 'es', pattern: /^(?:(?:habla|hablas|hablame) )?(?:en )?espanol(?: por favor)?$/i, line: 'language es' },
  { language: 'es', pattern: listing('nodos|servidores'), line: 'node list' },
  { language: 'es', pattern: listing('almacenamientos'), line: 'storage list' },
  { language: 'es', pattern: listing('contenedores'), line: 'ct list' },
  { language: 'es', pattern: listing('isos|imagenes iso'), line: 'storage contents content:iso' },
  { language: 'es', pattern: listing('maquinas(?: virtuales)?'), line: 'vm list' },
  { language: 'es', pattern: /^donde esta (?:la vm )?([\w.-]+)$/i, line: 'vm show $1' },
  {
    language: 'es',
    pattern: /^que (?:pasa|pasaria) si (?:se cae|cae|falla) (?:el nodo )?([\w.-]+)$/i,
    line: 'impact $1',
  },
  {
    language: 'es',
    pattern: /^que (?:pasa|pasaria) si (?:apago|se apaga) (?:el nodo )?([\w.-]+)$/i,
    line: 'impact $1 kind:shutdown',
  },
  { language: 'en', pattern: /^who are you$/i, line: 'hello' },
  { language: 'es', pattern: /^(?:y tu )?quien eres$/i, line: 'hello' },
  { language: 'en', pattern: /^(?:thanks|thank you|thx)(?: .{1,20})?$/i, line: 'hello thanks' },
  { language: 'es', pattern: /^(?:muchas |mil )?gracias(?: .{1,20})?$/i, line: 'hello thanks' },
  {
    language: 'en',
    pattern:
      /^(?:(?:please )?help(?: me)?(?: please)?|i need help|what (?:can|do) (?:you|i|we) do(?: here)?|how does (?:this|it) work|commands)$/i,
    line: 'help',
  },
  {
    language: 'es',
    pattern:
      /^(?:ayudame|(?:necesito )?ayuda(?: por favor)?|que (?:puedes|sabes|puedo|podemos) hacer(?: aqui)?|como (?:funciona|se usa)(?: esto)?|comandos)$/i,
    line: 'help',
  },
  {
    language: 'en',
    pattern: /^(?:how (?:is|are) (?:everything|things|the cluster)|is everything (?:ok|fine)|what is the status)$/i,
    line: 'status',
  },
  {
    language: 'es',
    pattern: /^(?:como esta (?:todo|el cluster)|(?:esta )?todo bien|estado del cluster)$/i,
    line: 'status',
  },
  { language: 'en', pattern: /^(?:show|list)(?: me)?(?: all)?(?: the)? (?:vms|virtual machines)$/i, line: 'vm list' },
  {
    language: 'es',
    pattern:
      /^(?:muestra|muestrame|mostrar|listar?|ver|que|cuantas)(?: todas)?(?: las| mis)? (?:vms?|maquinas(?: virtuales)?)(?: hay| tengo)?$/i,
    line: 'vm list',
  },
  {
    language: 'en',
    pattern:
      /^(?:what(?: is|s)|is anything|(?:what|which) (?:vms|nodes|guests) are) (?:down|broken|offline|wrong)(?: (?:right )?now)?$/i,
    line: 'down',
  },
  {
    language: 'es',
    pattern:
      /^(?:(?:que (?:\w+ )?(?:estan?|hay)|hay algo) (?:caid[oa]s?|fallando|mal)|que (?:se cayo|falla))(?: ahora)?$/i,
    line: 'down',
  },
  { language: 'en', pattern: /^why (?:is|was|does|did) (\S+) .+$/i, line: 'why $1' },
  {
    language: 'es',
    pattern: new RegExp(`^por que (?:(?:${fillers.join('|')}) )*(\\S+)(?: .+)?$`, 'i'),
    line: 'why $1',
  },
  { language: 'en', pattern: new RegExp(`^what(?: is|s| are) ${articles.en}(.+)$`, 'i'), line: 'glossary $1' },
  {
    language: 'es',
    pattern: new RegExp(
      `^(?:que (?:es|son|significa)|para que sirven?|explicame|como funciona) ${articles.es}(.+)$`,
      'i',
    ),
    line: 'glossary $1',
  },
]

const longestQuestion = 200

/** The command that answers a greeting or a plain question, and the language it was asked in; undefined for anything else. */
export function questionIn(text: string): { line: string; language: Language } | undefined {
  if (text.length > longestQuestion) return undefined
  const said = normalizeQuestion(text)
  for (const { pattern, line, language } of rules) {
    if (pattern.test(said)) return { line: said.replace(pattern, line), language }
  }
  return undefined
}

/** A line without accents, punctuation and repeated spaces. */
export const normalizeQuestion = (text: string): string =>
  text
    .normalize('NFD')
    .replace(/\p{Diacritic}/gu, '')
    .replace(/(?<![¿?¡!.,;:'’])[¿?¡!.,;:'’]+(?=\s|$)|(?<=^|\s)[¿¡]+|['’]/gu, '')
    .trim()
    .replace(/\s+/g, ' ')
