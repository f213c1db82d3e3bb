/** The English and Spanish error messages for mistakes in a teacher's lesson files. */
import { defineTexts } from '../../../core/language.ts'

/** Most messages continue a sentence that starts with the key, as in "title is missing". */
const en = {
  missing: 'is missing',
  text: 'must be a text. If it has ": " in it, put it in quotes',
  'too-long': 'is too long: the limit is {limit} characters',
  'too-many': 'has too many entries: the limit is {limit}',
  'one-of': 'must be one of {words}',
  'unknown-kind': 'must have one of these keys: {words}',
  'one-right-answer': 'must have 2 to 4 answers, and exactly one with right: true',
  'unknown-term': 'is not in the glossary',
  'unknown-guest': 'is no guest of this blueprint. It has: {names}',
  'guest-exists': 'is the name of an earlier guest',
  weight: 'must be a criterion and a weight from 0 to 5: ha:3. Criteria: {words}',
  'draw-name': 'must be names of letters and digits, separated by commas',
  'draw-values':
    'must be a list of different values, or a range such as 2..6, with at least {count} and at most {limit}',
  'not-drawn': 'uses {name}, which is not under challenge.draw. Only the challenge has drawn values',
  'wait-too-long': 'is too long: the limit is 30m',
  'start-refused': 'cannot be set up. Proxmox says: {reason}',
  'met-at-start': 'are all met before the student does anything{draw}. Change the start, or ask for more',
  'unknown-command': 'names a command that does not exist: {line}. `/pve help` lists the commands',
  'unknown-argument':
    'uses {argument}, which the command does not take: {line}. `/pve help COMMAND` lists its arguments',
  'same-name': 'the file has the same name as {file}, apart from its number: rename one',
  'too-many-lessons': 'the course is full: the limit is {limit} lessons',
  'no-folder': 'the folder does not exist: check its path',
  'not-a-folder': 'this is a file: give the folder that contains it',
  'unreadable-folder': 'the folder cannot be read: check its permissions',
  'absent-guest':
    'names {name}, which is no guest of the start (it has: {names}). If students create it, add "is: vm", "is: clone" or "is: container"',
  'no-files': 'the folder has no file that ends in .yaml or .yml',
} as const

export type LessonFaultCode = keyof typeof en

export const lessonFaultTexts = defineTexts({
  en,
  es: {
    missing: 'falta',
    text: 'debe ser un texto. Si contiene «: », ponlo entre comillas',
    'too-long': 'es demasiado largo: el límite es de {limit} caracteres',
    'too-many': 'tiene demasiados elementos: el límite es {limit}',
    'one-of': 'debe ser uno de estos: {words}',
    'unknown-kind': 'debe tener una de estas claves: {words}',
    'one-right-answer': 'debe tener de 2 a 4 respuestas, y exactamente una con right: true',
    'unknown-term': 'no está en el glosario',
    'unknown-guest': 'no es un guest de este plano. Tiene: {names}',
    'guest-exists': 'es el nombre de un guest anterior',
    weight: 'debe ser un criterio y un peso de 0 a 5: ha:3. Criterios: {words}',
    'draw-name': 'deben ser nombres con letras y dígitos, separados por comas',
    'draw-values':
      'debe ser una lista de valores distintos, o un rango como 2..6, con al menos {count} y como máximo {limit}',
    'not-drawn': 'usa {name}, que no está en challenge.draw. Solo el reto tiene valores sorteados',
    'wait-too-long': 'es demasiado largo: el límite es 30m',
    'start-refused': 'no se puede preparar. Proxmox dice: {reason}',
    'met-at-start':
      'ya se cumplen antes de que el estudiante haga algo{draw}. Cambia el estado inicial o pide algo más',
    'unknown-command': 'nombra un comando que no existe: {line}. `/pve ayuda` muestra los comandos',
    'unknown-argument': 'usa {argument}, que el comando no acepta: {line}. `/pve ayuda COMANDO` muestra sus argumentos',
    'same-name': 'el archivo se llama igual que {file}, salvo por su número: cambia el nombre de uno',
    'too-many-lessons': 'el curso está lleno: el límite es de {limit} lecciones',
    'no-folder': 'la carpeta no existe: revisa su ruta',
    'not-a-folder': 'esto es un archivo: indica la carpeta que lo contiene',
    'unreadable-folder': 'no se puede leer la carpeta: revisa sus permisos',
    'absent-guest':
      'nombra a {name}, que no es un guest del estado inicial (tiene: {names}). Si lo crean los estudiantes, agrega «is: vm», «is: clone» o «is: container»',
    'no-files': 'la carpeta no tiene ningún archivo que termine en .yaml o .yml',
  },
})
