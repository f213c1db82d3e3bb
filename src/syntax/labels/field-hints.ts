/**
 * Builds the hint for a form field, which describes the allowed values and the default.
 *
 * The hint is normally the argument's description from the help, minus whatever the field's label already says. Some
 * descriptions explain command-line syntax, which is irrelevant in a form, so the `hints` table overrides them.
 */
import type { StatedDefault } from '../../core/command.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { type ArgFacts, describeArg, findArg } from '../../core/values/args.ts'
import type { Entry } from '../catalogue.ts'
import { spellDescription } from '../spanish-arguments.ts'
import { labelField } from './field-labels.ts'
import { labelOption } from './option-labels.ts'
import { capitalize, findWording, readWording, type Wordings } from './wording.ts'

/** The maximum length of a hint, in characters. Discord can't show a longer one. */
export const maxHintLength = 100

const texts = defineTexts({
  en: { default: 'Default: {value}', range: 'From {min} to {max}', length: 'Up to {longest} characters' },
  es: { default: 'Por defecto: {value}', range: 'De {min} a {max}', length: 'Hasta {longest} caracteres' },
})

/** Returns the hint for the form field of the argument `name`. It is empty if there is nothing to say. */
export function hintField(entry: Entry, name: string, language: Language): string {
  const schema = findArg(entry.command.args, name)!
  const facts = describeArg(schema)
  const description = findWording(hints, entry.file, name, language) ?? rewordDescription(entry, name, language)
  const rule = description || describeKind(facts, language)
  if (facts.default === undefined) return rule

  const value = facts.options ? labelOption(entry, String(schema.parse(undefined)), language) : facts.default
  const withDefault = [rule, interpolate(texts[language].default, { value })].filter(Boolean).join('. ')
  // Leave out the default if the hint would get too long. The field is prefilled with it anyway.
  return withDefault.length <= maxHintLength ? withDefault : rule
}

/** Returns the hint for a field whose default follows from the form's other values. */
export const hintDefault = ({ value, basis }: StatedDefault, language: Language): string =>
  interpolate(texts[language].default, { value: basis ? `${value} (${basis})` : value })

/**
 * Adapts an argument's help text for a form, dropping its opening words if they repeat the label. For example, "Bridge,
 * such as vmbr0" becomes "Such as vmbr0", and "The node" becomes empty.
 */
function rewordDescription(entry: Entry, name: string, language: Language): string {
  const { args, text } = entry.command
  // Drop the backticks, and turn `true: …` and `false: …` into "Yes: …" and "No: …".
  const plainText = (text[language].args[name] ?? '')
    .replaceAll('`', '')
    .replace(/\b(true|yes|false): /g, (_, word) => `${labelOption(entry, String(word !== 'false'), language)}: `)
  const description = spellDescription({ name, schema: findArg(args, name)! }, plainText, language)

  // Split at the first punctuation mark that is followed by a space, ignoring a leading article.
  const [, opening = '', rest = ''] = /^(?:(?:The|El|La) )?(.*?)(?:[.,:;] (.*))?$/.exec(description) ?? []
  const repeatsLabel = opening.toLowerCase() === labelField(entry, name, language).toLowerCase()
  return repeatsLabel ? capitalize(rest) : description
}

/** Returns a generic hint based on the argument's type, for an argument that has no description left to show. */
function describeKind({ kind, min, max, longest }: ArgFacts, language: Language): string {
  if (min !== undefined && max !== undefined) return interpolate(texts[language].range, { min, max })
  if (kind === 'text') return interpolate(texts[language].length, { longest })
  return readWording(rulesByKind, kind, language) ?? ''
}

const rulesByKind: Wordings = {
  name: ['Letters, digits and hyphens', 'Letras, cifras y guiones'],
  node: ["One of the cluster's nodes", 'Uno de los nodos del clúster'],
  pool: ['A resource pool of Proxmox', 'Un pool de recursos de Proxmox'],
  size: ['Such as 512M or 4G', 'Como 512M o 4G'],
}

/**
 * Hints that override the help text. The key `state` applies to that argument in all commands, while `ceph:disks` only
 * applies to commands that start with `ceph`. The longest match wins.
 */
const hints: Wordings = {
  agent: ['Whether the QEMU guest agent is installed in the VM', 'Si la VM tiene instalado el agente de QEMU'],
  balloon: ['Such as 1G, or off', 'Como 1G, o desactivado'],
  boot: ['Such as scsi0,ide2', 'Como scsi0,ide2'],
  gateway: ['An address such as 10.0.0.1', 'Una dirección como 10.0.0.1'],
  group: ['Decides which nodes the guest prefers', 'Decide qué nodos prefiere el guest'],
  image: ['Ready without an installation', 'Lista sin instalación'],
  onboot: ['Whether it starts with its node', 'Si se inicia junto con su nodo'],
  seen: ['The id that the test of the realm has shown', 'El id que mostró la prueba del dominio'],
  startup: ['Such as 2, or order=2,up=30,down=60, or none', 'Como 2, u order=2,up=30,down=60, o none'],
  state: ['A stopped guest is recovered, but not started', 'Un guest detenido se recupera, pero no se inicia'],

  'access realm add:base': ['Such as dc=school,dc=example', 'Como dc=colegio,dc=example'],
  'access realm add:mode': ['Plain LDAP is not encrypted', 'LDAP simple no va cifrado'],
  'access realm add:type': ['The kind of directory server', 'La clase de servidor de directorio'],
  'audit export:format': [
    'Markdown is a table; JSON has the signatures',
    'Markdown es una tabla; JSON incluye las firmas',
  ],
  'backup run:mode': ['Only a snapshot does not interrupt the guest', 'Solo la instantánea no interrumpe al guest'],
  'ceph:disks': [
    'Such as pve1:sdb,pve2:sdc, or sdb on each node. Default: all empty ones',
    'Como pve1:sdb,pve2:sdc, o sdb en cada nodo. Por defecto: todos los vacíos',
  ],
  'class exam:action': ['Default: show the state', 'Por defecto: mostrar el estado'],
  'class export:what': [
    'Results are CSV; grades are a workbook',
    'Los resultados son un CSV; las notas, un libro de Excel',
  ],
  'class:what': ['It applies to every practice cluster', 'Vale para todos los clústeres de práctica'],
  'cluster join:host': ['Its address, such as 10.0.0.4', 'Su dirección, como 10.0.0.4'],
  'cluster remove:replication': ['Those that replicate to this node', 'Los que replican hacia este nodo'],
  'ct create:key': ['The public key, on one line', 'La clave pública, en una línea'],
  'ct create:start': ['Default: Yes', 'Por defecto: Sí'],
  'doctor:show': ['A summary has one line for all that works', 'El resumen junta en una línea lo que funciona'],
  'drill:storage': ['Only for a storage loss', 'Solo para una pérdida de almacenamiento'],
  'ha disarm:mode': [
    'Freeze: HA guests cannot start or stop. Ignore: you manage them by hand',
    'Congelar: los guests con HA no se inician ni se detienen. Ignorar: los manejas tú',
  ],
  'ha group create:name': [
    'Letters, digits and hyphens, a letter first',
    'Letras, cifras y guiones; empieza con una letra',
  ],
  'ha policy:to': ['Default: show the present policy', 'Por defecto: mostrar la política actual'],
  'ha prefer:name': ['Letters, digits and hyphens, a letter first', 'Letras, cifras y guiones; empieza con una letra'],
  'ha set:comment': ['The word none removes it', 'La palabra none lo quita'],
  'ha unrule:rule': ['Its name in the list of HA rules', 'Su nombre en la lista de reglas de HA'],
  'impact:storage': ['Only for a storage loss', 'Solo para una pérdida de almacenamiento'],
  'incident export:format': ['Markdown is a table', 'Markdown es una tabla'],
  'language:language': ['Default: show the current language', 'Por defecto: mostrar el idioma actual'],
  'learn answer:letter': ['The letter of your choice', 'La letra de tu opción'],
  'learn cut:what': ['What the node loses', 'Lo que pierde el nodo'],
  'learn exam:what': ['Default: start the exam, or show it', 'Por defecto: empezar el examen o mostrarlo'],
  'node log:boot': [
    'The previous one has the log before the last restart',
    'El anterior tiene el registro previo al último reinicio',
  ],
  'node prepare:dns': ['An address such as 10.0.0.1', 'Una dirección como 10.0.0.1'],
  'node prepare:host': ['Its name in quorum.yaml', 'Su nombre en quorum.yaml'],
  'oncall maintenance:for': ['No alerts are sent for this long', 'Durante este tiempo no se envían alertas'],
  'storage add:export': [
    'The path on the NFS server, such as /volume1/vms',
    'La ruta en el servidor NFS, como /volume1/vms',
  ],
  'storage add:id': ['Letters, digits and hyphens, a letter first', 'Letras, cifras y guiones; empieza con una letra'],
  'storage add:namespace': [
    'Only for Proxmox Backup Server and Ceph RBD',
    'Solo para Proxmox Backup Server y Ceph RBD',
  ],
  'storage add:type': [
    'NFS is the simplest that all nodes can share',
    'NFS es el más simple que todos los nodos pueden compartir',
  ],
  'storage delete:volume': ['Such as NASAccess:iso/old.iso', 'Como NASAccess:iso/old.iso'],
  'storage download:url': [
    'A link to the file, or the name of a container template',
    'Un enlace al archivo, o el nombre de una plantilla de contenedor',
  ],
  'vm create:key': ['The public key, on one line', 'La clave pública, en una línea'],
  'vm create:preset': [
    'Windows gets drivers, Windows 11 also UEFI and a TPM',
    'Windows recibe controladores; Windows 11, también UEFI y TPM',
  ],
  'vm migrate:local': [
    'Needed if a disk is not on shared storage',
    'Hace falta si un disco no está en almacenamiento compartido',
  ],
  'vm set:cores': ['Default: no change', 'Por defecto: sin cambio'],
  'vm set:tags': ['All its tags, with commas, or none', 'Todas sus etiquetas, con comas, o ninguna'],
  'vm snapshot:name': [
    '2 to 40 letters, digits and hyphens, a letter first',
    'De 2 a 40 letras, cifras y guiones; empieza con una letra',
  ],
}
