// Other names and spellings for the same backend.

export const renamed = (text, names) =>
  text.replaceAll(/\w+/g, (word) => (Object.hasOwn(names, word) ? names[word] : word));

const literal = (value) => (typeof value === 'string' ? `'${value}'` : String(value));

/** Each returns the text and the values of a query. */
export const SPELLINGS = {
  plain: (text, values) => [text, values],
  comment: (text, values) => [`/* update: select */ -- insert\n${text}`, values],
  upper: (text, values) => [
    text.replaceAll(/'[^']*'|\w+/g, (word) => (word[0] === "'" ? word : word.toUpperCase())),
    values,
  ],
  with: (text, values) => [text.startsWith('select') ? `with own as (${text}) select * from own` : text, values],
  call: (text, values) => [text.replace(/^select settle\(/, 'call do_settle('), values],
  inlined: (text, values) => [text.replaceAll(/\$(\d+)/g, (_, at) => literal(values[at - 1])), []],
};
