namespace Cluster.WebConsole.Tests;

// The tasks with Devices run by mouse and by keyboard in ./test. The others are repeated by keyboard in ./test long.
public sealed partial class TaskTests
{
    [BrowserFact, Trait("Category", "Long")]
    public Task A_folder_is_browsed_by_keyboard() =>
        A_folder_is_browsed_previewed_and_downloaded(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task Columns_are_sorted_by_keyboard() =>
        Columns_sort_and_the_start_of_a_CID_finds_its_pin(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task Removed_pins_are_restored_by_keyboard() =>
        Only_the_chosen_removed_pins_are_restored(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task The_overview_is_read_by_keyboard() =>
        The_overview_says_that_all_pins_have_their_copies(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task A_pin_is_inspected_by_keyboard() =>
        A_pin_says_where_it_is_and_what_it_waits_for(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task Failed_copies_are_retried_by_keyboard() =>
        Failed_copies_are_explained_and_retried(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task A_full_peer_is_found_by_keyboard() =>
        A_full_peer_comes_first_and_names_its_limit(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task A_peer_is_drained_by_keyboard() =>
        A_drain_moves_the_only_copy_so_that_the_peer_may_stop(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task An_unpin_is_found_in_the_activity_by_keyboard() =>
        Activity_names_who_unpinned_and_restores_the_pin(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task A_folder_is_added_by_keyboard() =>
        An_added_folder_has_the_CID_that_ctl_gives(InputDevice.Keyboard);

    [BrowserFact, Trait("Category", "Long")]
    public Task Pins_are_found_and_unpinned_by_keyboard() =>
        Pins_are_found_by_name_and_metadata_and_their_unpin_is_undone(InputDevice.Keyboard);
}
