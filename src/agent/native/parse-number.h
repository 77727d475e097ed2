/*
 * Returns the decimal number at the start of the text, or 0. It reads at most nine digits, which fit an int. atoi and
 * strtol are no alternative: the headers of glibc 2.38 turn them into __isoc23_strtol, which older hosts lack.
 */
static int parse_number(const char *text) {
  int number = 0;
  for (int index = 0; index < 9 && text[index] >= '0' && text[index] <= '9'; index++)
    number = number * 10 + (text[index] - '0');
  return number;
}
