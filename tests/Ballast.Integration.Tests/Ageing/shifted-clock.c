// Preloaded, it puts the wall clock of a process ahead by the seconds in the file OFFSET_FILE. Other clocks stay as they are.
// libfaketime would not reach etcd, which has to accept the certificates of the future.
#include <elf.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static int by_system_call(clockid_t clock, struct timespec *now) { return syscall(SYS_clock_gettime, clock, now); }

static int (*real_clock)(clockid_t, struct timespec *) = by_system_call;
static const volatile long *offset;

int clock_gettime(clockid_t clock, struct timespec *now) {
  if (real_clock(clock, now) != 0) return -1;
  if (offset && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *offset;
  return 0;
}

int gettimeofday(struct timeval *result, void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *result = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t *result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return result ? *result = now.tv_sec : now.tv_sec;
}

// Go looks the function up in the vDSO. It gets a copy whose symbol for it leads here, and whose other symbols lead to the original.
static char *redirect(char *vdso) {
  Elf64_Ehdr *header = (Elf64_Ehdr *)vdso;
  size_t size = header->e_shoff + header->e_shnum * sizeof(Elf64_Shdr);
  char *copy = memcpy(malloc(size), vdso, size);
  Elf64_Shdr *sections = (Elf64_Shdr *)(copy + header->e_shoff), *table = sections;
  while (table->sh_type != SHT_DYNSYM) table++;
  Elf64_Sym *symbols = (Elf64_Sym *)(copy + table->sh_offset);
  for (size_t i = 0; i < table->sh_size / sizeof *symbols; i++) {
    char *function = vdso + symbols[i].st_value;
    if (strstr(copy + sections[table->sh_link].sh_offset + symbols[i].st_name, "_clock_gettime")) {
      real_clock = (void *)function;
      function = (char *)clock_gettime;
    }
    symbols[i].st_value = function - copy;
  }
  return copy;
}

__attribute__((constructor)) static void start(int count, char **arguments, char **environment) {
  int file = open(OFFSET_FILE, O_RDONLY);
  if (file < 0) abort();
  offset = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
  close(file);
  while (*environment++) continue;
  for (Elf64_auxv_t *entry = (Elf64_auxv_t *)environment; entry->a_type != AT_NULL; entry++)
    if (entry->a_type == AT_SYSINFO_EHDR) entry->a_un.a_val = (size_t)redirect((char *)entry->a_un.a_val);
}
