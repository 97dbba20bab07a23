# The tests in scenarios/ run against the fake cluster in support/fake/.  The
# linker redirects each function that is defined there with FAKE().

FAKE_SRC   := $(wildcard tests/unit/support/fake/*.c)
FAKE_WRAPS := $(shell sed -n 's/^FAKE.[^,]*, \([a-z0-9_]*\),.*/-Wl,--wrap=\1/p' \
                $(FAKE_SRC))
$(filter $(BUILD)/tests/unit/scenarios/%,$(UNIT)): %: %.o \
    $(FAKE_SRC:%.c=$(BUILD)/%.o) $(PROG_LIB) $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) $(FAKE_WRAPS) -o $@ $^ $(LDLIBS) -lcmocka
