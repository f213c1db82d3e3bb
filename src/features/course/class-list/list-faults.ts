/**
 * The error that is thrown when a teacher's class list (a CSV file of students) can't be imported, with its English and
 * Spanish messages. Each message says what is wrong and how to fix it.
 */
import { defineTexts, interpolateUnchecked, type Language } from '../../../core/language.ts'

const texts = defineTexts({
  en: {
    unreadable: 'The file cannot be read. Check its path and its permissions.',
    'too-large': 'The file is larger than {limit} MiB. Keep only the columns with names and identifiers.',
    'not-text': 'This is not a CSV file. If it is a workbook (.xlsx, .xls, .ods), save it as "CSV UTF-8".',
    'no-headings':
      'No row has a heading for the names. Add a first row with headings such as Name, ID number and Email, and save the file as CSV.',
    'second-headings': 'This is a second row of headings. Keep one, with all students below it.',
    'two-columns': 'The columns "{first}" and "{second}" have the same meaning. Delete or rename one of them.',
    'open-quote':
      'A quotation mark is not closed, or is in the middle of a cell. Delete it, or save the file again from a spreadsheet.',
    ragged:
      'The number of cells is {found} in this row, but {expected} in the headings. Complete or delete the row, or put quotation marks around a cell that contains the separator.',
    'no-name': 'This row has no name of a student. Add the name, or delete the row.',
    'too-long': 'The cell under "{heading}" has more than {limit} characters. Shorten it.',
    garbled: 'The accents of "{value}" are damaged. Correct them, and save the file as "CSV UTF-8".',
    'rounded-id':
      'A spreadsheet has turned an identifier into {value}, which can lose digits. Download the list again and use it as it is, or format the column as text and enter the numbers again.',
    formula: 'A spreadsheet would run the identifier "{value}" as a formula. Remove its =, +, - or @.',
    'bad-email': '"{value}" is not an email address. Correct it, or leave the cell empty.',
    'same-identifier': 'The identifier {value} is also in line {other}. Correct it, or delete one of the two rows.',
    'same-name':
      'The name {value} is also in line {other}. Give each of the two an ID number or an email, or delete one of the rows.',
    nobody: 'The list has no students. Add a row for each below the headings.',
    'too-many':
      'A class has up to {limit} students, and this row is one more. Divide the list, and give each group its own QUORUM_DATA.',
    'other-person':
      'The identifier {value} belongs to {name} here, but to {stored} in the class. Correct the list, remove {stored} with "class remove", or give another group its own QUORUM_DATA.',
    'two-students':
      'The identifiers of {name} belong to two students of the class: {first} and {second}. Correct the list.',
  },
  es: {
    unreadable: 'No se puede leer el archivo. Revisa su ruta y sus permisos.',
    'too-large': 'El archivo pesa más de {limit} MiB. Deja solo las columnas de nombres e identificadores.',
    'not-text': 'Este no es un archivo CSV. Si es un libro (.xlsx, .xls, .ods), guárdalo como «CSV UTF-8».',
    'no-headings':
      'Ninguna fila tiene un encabezado para los nombres. Agrega una primera fila con encabezados como Nombre, Número de ID y Correo, y guarda el archivo como CSV.',
    'second-headings': 'Esta es una segunda fila de encabezados. Deja una sola, con todos los estudiantes debajo.',
    'two-columns':
      'Las columnas «{first}» y «{second}» significan lo mismo. Elimina una de ellas o cámbiale el nombre.',
    'open-quote':
      'Hay comillas sin cerrar, o en medio de una celda. Quítalas, o guarda el archivo otra vez desde una hoja de cálculo.',
    ragged:
      'El número de celdas es {found} en esta fila, pero {expected} en los encabezados. Completa o elimina la fila, o pon entre comillas la celda que contenga el separador.',
    'no-name': 'Esta fila no tiene el nombre de un estudiante. Agrega el nombre o elimina la fila.',
    'too-long': 'La celda bajo «{heading}» tiene más de {limit} caracteres. Acórtala.',
    garbled: 'Las tildes de «{value}» están dañadas. Corrígelas y guarda el archivo como «CSV UTF-8».',
    'rounded-id':
      'Una hoja de cálculo convirtió un identificador en {value}, y así pueden perderse dígitos. Descarga la lista otra vez y úsala tal cual, o da formato de texto a la columna y vuelve a escribir los números.',
    formula: 'Una hoja de cálculo ejecutaría el identificador «{value}» como fórmula. Quítale el =, +, - o @.',
    'bad-email': '«{value}» no es una dirección de correo. Corrígela o deja la celda vacía.',
    'same-identifier':
      'El identificador {value} también está en la línea {other}. Corrígelo o elimina una de las dos filas.',
    'same-name':
      'El nombre {value} también está en la línea {other}. Da a cada uno un número de ID o un correo, o elimina una de las filas.',
    nobody: 'La lista no tiene estudiantes. Agrega una fila por cada uno debajo de los encabezados.',
    'too-many':
      'Una clase tiene hasta {limit} estudiantes, y esta fila es uno más. Divide la lista y usa un QUORUM_DATA por grupo.',
    'other-person':
      'El identificador {value} es de {name} aquí, pero de {stored} en la clase. Corrige la lista, quita a {stored} con «clase quitar», o usa otro QUORUM_DATA si es otro grupo.',
    'two-students':
      'Los identificadores de {name} son de dos estudiantes de la clase: {first} y {second}. Corrige la lista.',
  },
})

export class ListFault extends Error {
  override readonly name = 'ListFault'
  readonly code: keyof typeof texts.en
  /** The 1-based line number, or `undefined` if the problem concerns the whole file. */
  readonly line: number | undefined
  readonly #values: Record<string, string | number>

  constructor(code: ListFault['code'], line?: number, values: Record<string, string | number> = {}) {
    super(code)
    this.code = code
    this.line = line
    this.#values = values
  }

  /** Formats the error with a location that editors can jump to, such as `list.csv:12: This row has …`. */
  describe(file: string, language: Language): string {
    const place = this.line === undefined ? file : `${file}:${this.line}`
    return `${place}: ${interpolateUnchecked(texts[language][this.code], this.#values)}`
  }
}
